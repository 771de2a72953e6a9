package dev.trivet.cli.swarm;

import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.SavedState;
import dev.trivet.installer.restore.StackSnapshot;
import java.time.Clock;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "snapshot",
    description = "Save all volumes of a stack at one instant, with its services.",
    footer = "Example: trivet swarm snapshot blog before-upgrade")
final class SwarmSnapshotCommand extends SessionCommand {
  @Parameters(index = "0", paramLabel = "STACK", description = "The stack, which keeps running.")
  private String stack = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NAME",
      description = "The snapshot's name (default: made from the time).")
  private String name = "";

  @Option(names = "--list", description = "List the stack's snapshots instead, oldest first.")
  private boolean lists;

  @Option(names = "--remove", description = "Delete the named snapshot instead, for good.")
  private boolean removes;

  @Override
  public Integer call() {
    if (lists ? removes || !name.isBlank() : removes && name.isBlank()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--remove needs the snapshot's name, and --list takes neither");
    }
    try (SwarmSession session = open(/* isDryRun= */ false);
        ClusterConnection cluster = ClusterConnection.loggedIn(session)) {
      StackSnapshot snapshots =
          new StackSnapshot(session.manager(), cluster.client(), session.progress(), stack.strip());
      if (lists) {
        list(snapshots.list());
      } else if (removes) {
        List<String> volumes = snapshots.remove(name.strip());
        show(
            Json.object().put("name", name.strip()).put("volumes", volumes),
            volumes,
            () -> output.line("Deleted the snapshot " + name.strip() + "."));
      } else {
        SavedState taken = snapshots.take(name.strip(), Clock.systemUTC());
        show(
            json(taken),
            List.of(taken.name()),
            () -> {
              output.line(
                  "Saved %s and the services. To go back to this state:"
                      .formatted(String.join(", ", taken.volumes())));
              output.line(
                  "  trivet swarm restore %s --snapshot %s".formatted(stack.strip(), taken.name()));
            });
      }
      return 0;
    }
  }

  private void list(List<SavedState> states) {
    Table table = new Table("SNAPSHOT", "CREATED", "SERVICES", "VOLUMES");
    states.forEach(each ->
        table.row(
            each.name(),
            Output.time(each.time().toEpochMilli()),
            each.services() == null ? "not saved" : "saved",
            String.join(",", each.volumes())));
    show(
        Json.object().put("snapshots", states.stream().map(SwarmSnapshotCommand::json).toList()),
        states.stream().map(SavedState::name).toList(),
        () -> table.print(output));
  }

  private static Json json(SavedState state) {
    return Json.object()
        .put("name", state.name())
        .put("created", state.time())
        .put("has_services", state.services() != null)
        .put("volumes", state.volumes());
  }
}
