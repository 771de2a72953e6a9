package dev.trivet.cli.swarm;

import dev.trivet.cli.options.LoginOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.DataMove;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "move-data",
    description = "Move a node's data to another disk of its server.",
    footer = {
      "",
      "The node is stopped during the copy, so the others must be healthy. The former copy is deleted once the node has caught up.",
      "Example: trivet swarm move-data n2 /mnt/data"
    })
final class SwarmMoveDataCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "NODE", description = "The node's name, such as n2.")
  private String node = "";

  @Parameters(
      index = "1",
      paramLabel = "DIR",
      description = "The disk's mount point on that server.")
  private String disk = "";

  @Mixin private final SwarmOptions swarm = new SwarmOptions();
  @Mixin private final LoginOptions login = new LoginOptions();
  @Mixin private final Output output = new Output();

  @Override
  public Integer call() {
    try (SwarmSession session = swarm.open(output, login, /* isDryRun= */ false)) {
      String directory = new DataMove(session, node, disk).run();
      output.show(
          () -> SwarmOptions.message(Json.object().put("data", directory)),
          () -> List.of(directory),
          () -> output.line("the node has its data in " + directory));
      return 0;
    }
  }
}
