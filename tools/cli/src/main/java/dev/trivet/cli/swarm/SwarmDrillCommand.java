package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.copy.Openings;
import dev.trivet.installer.copy.RestoreDrill;
import dev.trivet.installer.copy.StackCopy;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.drill.Drill;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "drill",
    description =
        "Move a service to each other server and back, or prove that a stack starts from its backup.",
    footer = {
      "",
      "A service gets its settings back, also when the command is interrupted. A stack keeps running, while an isolated copy of it starts and is removed again. Exits with 7 if the drill fails.",
      "Example: trivet swarm drill blog_db",
      "Example: trivet swarm drill blog --backup latest"
    })
final class SwarmDrillCommand extends SessionCommand {
  @Parameters(
      paramLabel = "NAME",
      description =
          "A service with one replica or with spares; or with --backup, --snapshot or --at, a stack.")
  private String name = "";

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

  @Mixin private final SourceOptions source = new SourceOptions();

  @Option(
      names = "--run",
      paramLabel = "COMMAND",
      description = "A shell command that must succeed in the stack's copy.")
  private String command = "";

  @Option(
      names = "--in",
      paramLabel = "SERVICE",
      description = "The service in whose container it runs.")
  private String commandService = "";

  @Option(
      names = "--ignore-memory",
      description = "Start the copy even if the servers seem to lack the memory.")
  private boolean ignoresMemory;

  @Mixin private final Confirmation confirmation = new Confirmation();
  @Mixin private final SwarmRepository repository = new SwarmRepository();

  @Override
  public Integer call() {
    SourceOptions.Choice choice = source.choice("");
    choice.requireSuitableForCopy();
    if (command.isBlank() != commandService.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give both --run and --in, or neither");
    }
    if (choice.isPresent()
        ? !command.isBlank() || ignoresMemory
        : !url.isBlank() || allowsLocalData) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--url and --allow-local-data are for a service; --run and --ignore-memory are for a stack, with --backup, --snapshot or --at");
    }
    return choice.isPresent() ? move() : restore(choice);
  }

  private int restore(SourceOptions.Choice choice) {
    StackCopy.Request request =
        new StackCopy.Request(
            choice.source(),
            choice.volumes(),
            choice.paths(),
            Openings.NONE,
            !ignoresMemory,
            commandService.strip());
    RestoreDrill.Check check = new RestoreDrill.Check(commandService.strip(), command.strip());
    try (SwarmSession session = open(/* isDryRun= */ false);
        ClusterConnection cluster = ClusterConnection.loggedIn(session)) {
      RestoreDrill drill = new RestoreDrill(session, cluster.client(), name.strip());
      RestoreDrill.Result result =
          drill.reporting(
              request,
              () ->
                  choice.withStates(
                      session,
                      cluster,
                      repository,
                      output,
                      states -> drill.prove(states, request, check)));
      long seconds = Math.ceilDiv(result.took().toMillis(), 1000);
      show(
          Json.object().put("source", result.state().describe()).put("restore_seconds", seconds),
          List.of(Long.toString(seconds)),
          () ->
              output.line(
                  "%s has started from %s. The restore took %d s."
                      .formatted(name.strip(), result.state().describe(), seconds)));
      return 0;
    }
  }

  private int move() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      List<Drill.Move> moves =
          new Drill(session, new Drill.Request(name, url.strip(), allowsLocalData))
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
