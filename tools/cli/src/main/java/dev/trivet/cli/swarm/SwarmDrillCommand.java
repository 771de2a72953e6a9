package dev.trivet.cli.swarm;

import dev.trivet.cli.options.LoginOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.drill.Drill;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "drill",
    description = "Move a service to each other server and back, and time its absence.",
    footer = {
      "",
      "The service gets its settings back, also when the command is interrupted. Exits with 7 if the service"
          + " cannot move, or does not come back on a server.",
      "Example: trivet swarm drill blog_db"
    })
final class SwarmDrillCommand implements Callable<Integer> {
  @Parameters(paramLabel = "SERVICE", description = "A service with one replica, or with spares.")
  private String service = "";

  @Option(
      names = "--url",
      paramLabel = "URL",
      description =
          "The service is back when this responds with a status below 400; {server} stands for its server's"
              + " address (default: when its health check passes).")
  private String url = "";

  @Option(
      names = "--allow-local-data",
      description =
          "Move it although it leaves data on its server. Swarm deletes anonymous volumes.")
  private boolean allowsLocalData;

  @Mixin private final Confirmation confirmation = new Confirmation();
  @Mixin private final SwarmOptions swarm = new SwarmOptions();
  @Mixin private final Output output = new Output();

  @Override
  public Integer call() {
    try (SwarmSession session = swarm.open(output, new LoginOptions(), /* isDryRun= */ false)) {
      List<Drill.Move> moves =
          new Drill(session, new Drill.Request(service, url.strip(), allowsLocalData))
              .run(confirmation::require);
      output.show(
          () ->
              SwarmOptions.message(
                  Json.object().put("moves", moves.stream().map(SwarmDrillCommand::json).toList())),
          () -> moves.stream().map(move -> Long.toString(seconds(move))).toList(),
          () -> print(moves));
      return 0;
    }
  }

  private static Json json(Drill.Move move) {
    return Json.object()
        .put("from", move.from())
        .put("to", move.to())
        .put("away_seconds", seconds(move));
  }

  private static long seconds(Drill.Move move) {
    return move.away().plusMillis(500).toSeconds();
  }

  private void print(List<Drill.Move> moves) {
    moves.forEach(move ->
        output.line("%s to %s: away for %d s".formatted(move.from(), move.to(), seconds(move))));
    output.line("");
    output.line(
        "A real failover also waits until swarm notices the loss: docs/how-to/deploy-swarm.md#how-long-a-failover-takes");
  }
}
