package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.ServerReplacement;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "replace-server",
    description =
        "Start a node whose server or disk is lost on a new one, and copy the data to it.",
    footer = {
      "",
      "Removes the lost server from the swarm and adds the new one. The other nodes must be healthy.",
      "Example: trivet swarm replace-server n2 10.0.0.4"
    })
final class SwarmReplaceCommand extends SessionCommand {
  @Parameters(index = "0", paramLabel = "NODE", description = "The node's name, such as n2.")
  private String node = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "SERVER",
      description =
          "The new server's address, or its host name in the swarm (default: the node's present address).")
  private String server = "";

  @Option(names = "--ca-key", paramLabel = "FILE", description = SwarmRotateCommand.CA_KEY)
  private @Nullable Path caKey;

  @Override
  public Integer call() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      String endpoints = new ServerReplacement(session, node).run(server, caKey);
      List<String> each = List.of(endpoints.split(",", -1));
      show(
          Json.object().put("endpoints", each),
          each,
          () -> output.line("the cluster is healthy; its endpoints are " + endpoints));
      return 0;
    }
  }
}
