package dev.trivet.cli.backup;

import dev.trivet.backup.BackupTransfer;
import dev.trivet.backup.LostData;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import dev.trivet.proto.definitions.StoredCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "create",
    description =
        "Back up keys, users, blobs and volumes at one instant, while the cluster serves.",
    footer = {
      "Creates the repository if there is none. With a --keep option, a prune follows. -o value",
      "prints the backup's ID. If the cluster has lost data, it saves the rest and exits with 7.",
      "Example: trivet backup create --repo /mnt/backups --repo-key-file backup.key"
    })
final class BackupCreateCommand extends ClientAction {

  @Mixin private final RepositoryOptions repo = new RepositoryOptions();
  @Mixin private final RetentionOptions keep = new RetentionOptions();
  @Mixin private final DefinitionsOption definitions = new DefinitionsOption();

  @Option(
      names = "--every",
      paramLabel = "DURATION",
      description =
          "Keep running, and back up now and at this interval. A failed backup is retried after five minutes.")
  private @Nullable String every;

  @Option(
      names = "--verify-every",
      paramLabel = "DURATION",
      description =
          "Check the repository after a backup, this often, or 'never'. Default: 7d with --every, and else never.")
  private @Nullable String verifyEvery;

  @Option(names = "--offsite", description = "The repository outlives the cluster's servers.")
  private boolean isOffsite;

  @Option(names = "--no-encryption", description = "Allow a repository without a key.")
  private boolean mayBePlain;

  /** Schedules that run in turn with this one. {@code swarm backup --name} writes the file. */
  @Option(names = "--further-schedules", paramLabel = "FILE", hidden = true)
  private @Nullable Path furtherSchedules;

  @Override
  protected void run() throws IOException, InterruptedException {
    definitions.check();
    if (every != null) {
      runSchedules();
    } else if (furtherSchedules != null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--further-schedules needs --every");
    } else {
      runOnce(jobOf(this));
    }
  }

  private void runOnce(BackupJob job) {
    ScheduledChecks checks =
        new ScheduledChecks(
            ScheduleNames.DEFAULT,
            Intervals.verifying(Objects.requireNonNullElse(verifyEvery, "never"), output),
            connection,
            output);
    BackupSummary backup;
    PruneReport pruned;
    try (Storage storage = job.storage()) {
      backup = job.backUp(storage);
      checks.recall(storage, backup.getTakenMillis());
      checks.maybeVerify(storage, repo);
      if (checks.hasFailedVerification()) {
        throw new CommandFailure(
            ErrorCode.CHECK_FAILED.exception(
                "the backup was made, but the repository has failed its verification, so nothing was pruned"),
            "run 'trivet backup verify'");
      }
      pruned = job.prune(storage);
    }
    if (backup.getLostExtents() > 0) {
      throw new CommandFailure(
          ErrorCode.DATA_LOST.exception(LostData.describe(backup) + "; all else is saved"),
          "restore what is lost from an earlier backup, or delete it; then back up again");
    }
    PruneFindings.requireNone(pruned, job.retention());
  }

  /** One backup at a time, the most overdue first, so that all need the memory of one. */
  private void runSchedules() throws IOException, InterruptedException {
    try (KeyFiles keys = new KeyFiles()) {
      List<ScheduledBackup> all = new ArrayList<>(List.of(scheduleOf(ScheduleNames.DEFAULT, this)));
      if (furtherSchedules != null) {
        SwarmSchedules.parseFurther(TextInput.read(furtherSchedules))
            .forEach((name, command) -> all.add(scheduleOf(name, parse(command, keys))));
        all.forEach(ScheduledBackup::announce);
      }
      while (true) {
        long now = System.nanoTime();
        ScheduledBackup next = Collections.min(all, Comparator.comparing(each -> each.dueIn(now)));
        if (next.dueIn(now).isPositive()) {
          Thread.sleep(next.dueIn(now));
        }
        next.run(/* isAlone= */ all.size() == 1);
      }
    }
  }

  private static BackupCreateCommand parse(StoredCommand command, KeyFiles keys) {
    return CommandLine.populateCommand(
        new BackupCreateCommand(),
        Stream.concat(
                command.getArgumentsList().stream().filter(word -> word.startsWith("--")),
                keys.optionsFor(command.getFilesMap()).stream())
            .toArray(String[]::new));
  }

  private ScheduledBackup scheduleOf(String name, BackupCreateCommand options) {
    BackupSchedule schedule =
        Intervals.schedule(
            Objects.requireNonNullElse(options.every, ""),
            Objects.requireNonNullElse(options.verifyEvery, Intervals.VERIFY_EVERY),
            output);
    // A command with unusable options must not announce a schedule.
    var _ = options.repo.options(output::hint);
    return new ScheduledBackup(name, schedule, jobOf(options));
  }

  /** All schedules share this command's cluster, stacks and output. */
  private BackupJob jobOf(BackupCreateCommand options) {
    return new BackupJob(
        options.repo,
        options.keep.retention(),
        new BackupTransfer.Choices(options.isOffsite, options.mayBePlain, options.every != null),
        definitions,
        connection,
        output);
  }
}
