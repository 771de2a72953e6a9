package dev.trivet.cli.swarm;

import dev.trivet.cli.backup.RevisionBump;
import dev.trivet.common.ScheduleNames;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.Installation;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.stack.StackFiles;
import dev.trivet.proto.definitions.RecoveryFile;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "rebuild",
    description = "After the loss of all servers, bring back data, stacks and alerts on new ones.",
    footer = {
      "",
      "Installs Trivet with the former secret and CA, restores a backup, creates the swarm secrets,"
          + " services and webhooks, and schedules the backups again. If it stops, run it again on"
          + " the same server.",
      "Example: trivet swarm rebuild trivet-recovery.json 10.0.0.1 10.0.0.2 10.0.0.3"
    })
final class SwarmRebuildCommand extends SessionCommand {
  @Parameters(
      index = "0",
      paramLabel = "FILE",
      description = "The recovery file that 'trivet swarm backup' has written.")
  private Path path = Path.of(RecoveryFiles.NAME);

  @Parameters(
      index = "1..*",
      paramLabel = "SERVER",
      arity = "0..*",
      description = "The new servers, as for 'trivet swarm install'.")
  private List<String> servers = List.of();

  @Option(names = "--backup", paramLabel = "ID", description = "This backup (default: the newest).")
  private String backup = "";

  @Option(
      names = "--schedule",
      paramLabel = "NAME",
      description = "Read the repository of this schedule (default: the first one).")
  private String schedule = "";

  @Option(
      names = "--rehearsal",
      description = "The original still runs: set no webhooks, and schedule no backups.")
  private boolean isRehearsal;

  @Mixin private final RevisionBump bump = new RevisionBump();
  @Mixin private final InstallOptions install = new InstallOptions();

  @Override
  public Integer call() {
    long revisionBump = bump.count();
    RecoveryFile file = RecoveryFiles.read(path);
    Installation.Request request = install.request(servers, null);
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      Rebuild rebuild =
          new Rebuild(
              session,
              file,
              new Rebuild.Request(
                  ScheduleNames.parse(schedule), backup.strip(), revisionBump, isRehearsal),
              output);
      rebuild.checkBeforeInstalling();
      Installation.Result installed =
          new Installation(session, StackFiles.shipped(), request, install.s3Port(), file)
              .run()
              .orElseThrow();
      Rebuild.Result result = rebuild.run();
      Json json =
          Json.object()
              .put("backup_id", result.backupId())
              .put("services", result.services())
              .put("endpoints", installed.endpoints())
              .put("settings", installed.settings());
      show(json, List.of(result.backupId()), () -> print(installed, result));
      return 0;
    }
  }

  private void print(Installation.Result installed, Rebuild.Result result) {
    output.line("The cluster is rebuilt from backup " + result.backupId() + ".");
    output.line("");
    output.line("  Endpoints  " + String.join(",", installed.endpoints()));
    output.line(
        "  Settings   "
            + installed.settings()
            + (installed.hasAuthentication()
                ? ", with root's new password in the same directory"
                : ""));
    output.line(
        "  Services   "
            + (result.services().isEmpty()
                ? "none"
                : String.join(", ", result.services())
                    + "; 'docker service ls' shows whether they run"));
    output.line(
        "  Backups    "
            + (isRehearsal
                ? "none, in a rehearsal"
                : "go on as before; the recovery file stays valid"));
  }
}
