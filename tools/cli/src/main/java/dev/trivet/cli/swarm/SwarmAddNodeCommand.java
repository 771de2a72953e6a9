package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.NodeAddition;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "add-node",
    description =
        "Start a node on one more server, so that its disk adds to the cluster's capacity.",
    footer = {
      "",
      "Checks the server and adds it to the swarm if necessary. No other node restarts. Data moves in the background; 'trivet cluster status' shows the progress.",
      "Example: trivet swarm add-node 10.0.0.4"
    })
final class SwarmAddNodeCommand extends SessionCommand {
  @Parameters(
      paramLabel = "SERVER",
      description = "The server's address, or its host name in the swarm.")
  private String server = "";

  @Option(names = "--zone", paramLabel = "ZONE", description = "The node's zone label.")
  private String zone = "";

  @Option(names = "--ca-key", paramLabel = "FILE", description = SwarmRotateCommand.CA_KEY)
  private @Nullable Path caKey;

  @Override
  public Integer call() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      String name = new NodeAddition(session).run(server.strip(), zone.strip(), caKey);
      show(
          Json.object().put("node", name),
          List.of(name),
          () ->
              output.line(
                  name
                      + " is a member; 'trivet cluster status' shows how much data it has received"));
      return 0;
    }
  }
}
