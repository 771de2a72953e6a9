package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.DataMove;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "move-data",
    description = "Move a node's data to another disk of its server.",
    footer = {
      "",
      "The node is stopped during the copy, so the others must be healthy. The former copy is deleted once the node has caught up.",
      "Example: trivet swarm move-data n2 /mnt/data"
    })
final class SwarmMoveDataCommand extends SessionCommand {
  @Parameters(index = "0", paramLabel = "NODE", description = "The node's name, such as n2.")
  private String node = "";

  @Parameters(
      index = "1",
      paramLabel = "DIR",
      description = "The disk's mount point on that server.")
  private String disk = "";

  @Override
  public Integer call() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      String directory = new DataMove(session, node, disk).run();
      show(
          Json.object().put("data", directory),
          List.of(directory),
          () -> output.line("the node has its data in " + directory));
      return 0;
    }
  }
}
