package dev.trivet.cli.backup;

import dev.trivet.backup.BackupTransfer;
import dev.trivet.backup.LostData;
import dev.trivet.backup.repository.Pruner;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Retention;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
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
  private static final Duration RETRY_DELAY = Duration.ofMinutes(5);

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

  @Override
  protected void run() throws InterruptedException {
    Retention retention = keep.retention();
    definitions.check();
    if (every == null) {
      ScheduledChecks checks =
          new ScheduledChecks(
              Intervals.verifying(Objects.requireNonNullElse(verifyEvery, "never"), output),
              connection,
              output);
      BackupSummary backup;
      PruneReport pruned;
      try (Storage storage = storage()) {
        backup = backUp(storage);
        checks.recall(storage, backup.getTakenMillis());
        checks.maybeVerify(storage, repo);
        if (checks.hasFailedVerification()) {
          throw new CommandFailure(
              ErrorCode.CHECK_FAILED.exception(
                  "the backup was made, but the repository has failed its verification, so nothing was pruned"),
              "run 'trivet backup verify'");
        }
        pruned = prune(storage, retention);
      }
      if (backup.getLostExtents() > 0) {
        throw new CommandFailure(
            ErrorCode.DATA_LOST.exception(LostData.describe(backup) + "; all else is saved"),
            "restore what is lost from an earlier backup, or delete it; then back up again");
      }
      PruneFindings.requireNone(pruned, retention);
      return;
    }
    BackupSchedule schedule =
        Intervals.schedule(
            every, Objects.requireNonNullElse(verifyEvery, Intervals.VERIFY_EVERY), output);
    Duration interval = Duration.ofMillis(schedule.getIntervalMillis());
    // A command with unusable options must not announce a schedule.
    var _ = repo.options(output::hint);
    ScheduledChecks checks = new ScheduledChecks(schedule, connection, output);
    while (true) {
      long began = System.nanoTime();
      Duration pause;
      try (Storage storage = storage()) {
        checks.announce(storage);
        BackupSummary backup = backUp(storage);
        if (backup.getLostExtents() > 0) {
          output.hint(LostData.describe(backup));
        }
        checks.maybeVerify(storage, repo);
        if (checks.hasFailedVerification()) {
          output.hint("no backup is pruned until a verification passes");
        } else {
          reportDamage(prune(storage, retention), storage, checks);
        }
        pause = interval.minusNanos(System.nanoTime() - began);
      } catch (TrivetException e) {
        if (e.code() == ErrorCode.INVALID_ARGUMENT) {
          throw e;
        }
        output.hint(Instant.now().truncatedTo(ChronoUnit.SECONDS) + " failed: " + e.getMessage());
        pause = Collections.min(List.of(interval, RETRY_DELAY));
      }
      Thread.sleep(pause);
    }
  }

  /** The caller closes it. */
  private Storage storage() {
    Storage storage = repo.storage();
    if (storage instanceof DirectoryStorage) {
      ContainerFiles.requirePersistent(Path.of(storage.location()));
    }
    return storage;
  }

  private BackupSummary backUp(Storage storage) {
    BackupSummary backup;
    try (ProgressBar progress = new ProgressBar(output);
        TrivetClient client = connection.connect()) {
      backup =
          BackupTransfer.run(
              client,
              storage,
              repo.options(progress),
              new BackupTransfer.Choices(isOffsite, mayBePlain),
              repository -> definitions.read(client, connection.endpoints(), repository));
    }
    output.result(backup, backup.getId(), describe(backup, storage));
    if (storage.isTemporary()) {
      output.hint(
          "warning: %s is in memory or in a container's own file system, and goes with it; put the repository on a disk or in S3"
              .formatted(storage.location()));
    }
    return backup;
  }

  /** A service has no exit code, so the cluster's verdict shows the damage. */
  private static void reportDamage(PruneReport pruned, Storage storage, ScheduledChecks checks) {
    if (pruned.getDamagedIdsCount() > 0) {
      checks.record(storage, "backup " + pruned.getDamagedIds(0) + " is damaged");
    }
  }

  private PruneReport prune(Storage storage, Retention retention) {
    PruneReport pruned = PruneReport.getDefaultInstance();
    if (!retention.keepsAll()) {
      try (ProgressBar progress = new ProgressBar(output)) {
        Repository repository = Repository.open(storage, repo.options(progress));
        pruned = new Pruner(repository).prune(retention, Set.of());
        BackupCommand.reportPruned(pruned, repository, connection);
      }
      output.hint(BackupCommand.describe(pruned, false));
      PruneFindings.print(pruned, output);
    }
    return pruned;
  }

  private static String describe(BackupSummary backup, Storage storage) {
    return "backup %s%s: %d keys, %d users, %d volumes, %d buckets; %s, sent %s to %s"
        .formatted(
            backup.getId(),
            backup.getLostExtents() == 0 ? "" : " INCOMPLETE",
            backup.getKeys(),
            backup.getUsers(),
            backup.getVolumes(),
            backup.getBuckets(),
            ByteSize.format(backup.getSizeBytes()),
            ByteSize.format(backup.getSentBytes()),
            storage.location());
  }
}
