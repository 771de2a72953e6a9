package dev.trivet.cli.backup;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.standby.StandbyClient;
import dev.trivet.backup.standby.StandbyUpdate;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.standby.FollowerReport;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.proto.standby.UpdateReport;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "follow",
    description = "Make an empty cluster a standby, and keep applying the newest backup to it.",
    footer = {
      "Sends only what the standby lacks, and never writes to the repository. It may be interrupted",
      "at any time, and ends when the standby is promoted. -o value prints each applied backup's ID.",
      "Example: trivet standby follow --repo /mnt/backups --repo-key-file backup.key"
    })
final class StandbyFollowCommand extends ClientAction {
  private static final Duration HEARTBEAT = Duration.ofMinutes(1);

  @Mixin private final RepositoryOptions repo = new RepositoryOptions();
  @Mixin private final FollowOptions follow = new FollowOptions();

  @Option(names = "--once", description = "Apply the newest backup, and exit.")
  private boolean isOnce;

  @GuardedBy("this") private final FollowerReport.Builder report = FollowerReport.newBuilder();

  private BackupListing listing = BackupListing.getDefaultInstance();

  /** As last seen. */
  private volatile Phase phase = Phase.NONE;

  @Override
  protected void run() throws InterruptedException {
    FollowerReport settings = follow.report(output);
    TrivetClient client = client();
    // Fails within --timeout if the endpoints or the login are wrong.
    FollowerReport former = client.cluster().status().getStandby().getFollower();
    synchronized (this) {
      report.mergeFrom(former).mergeFrom(settings);
      if (isOnce) {
        report.clearIntervalMillis();
      }
    }
    if (isOnce) {
      attempt(client);
    } else {
      keepFollowing(client, Duration.ofMillis(settings.getIntervalMillis()));
    }
  }

  private void keepFollowing(TrivetClient client, Duration interval) throws InterruptedException {
    while (true) {
      try {
        attempt(client);
      } catch (TrivetException e) {
        if (phase == Phase.PROMOTED) {
          output.hint("the standby was promoted, so there is nothing more to follow");
          return;
        }
        if (phase == Phase.NONE || e.code() == ErrorCode.INVALID_ARGUMENT) {
          throw e;
        }
        output.hint(Instant.now().truncatedTo(ChronoUnit.SECONDS) + " failed: " + e.getMessage());
      }
      Thread.sleep(interval);
    }
  }

  private void attempt(TrivetClient client) {
    StandbyClient standby = new StandbyClient(client);
    StandbyStatus status = standby.status();
    phase = status.getPhase();
    if (phase == Phase.PROMOTED) {
      throw ErrorCode.STANDBY_REFUSED.exception(
          "this cluster was promoted, and follows no repository any more");
    }
    try (Storage storage = repo.storage();
        var _ = Workers.every(HEARTBEAT, "standby-report", () -> report(standby, _ -> {}))) {
      synchronized (this) {
        report.setLocation(FileErrors.shortLine(storage.location()));
      }
      update(client, storage, status);
      report(standby, FollowerReport.Builder::clearError);
    } catch (RuntimeException e) {
      report(standby, failed -> failed.setError(FileErrors.shortLine(FileErrors.messageOf(e))));
      throw e;
    }
  }

  private void update(TrivetClient client, Storage storage, StandbyStatus status) {
    FollowedBackups backups;
    UpdateReport result = UpdateReport.newBuilder().setBackupId(status.getBackupId()).build();
    try (ProgressBar progress = new ProgressBar(output)) {
      Repository repository = Repository.open(storage, repo.options(progress));
      backups =
          FollowedBackups.find(
              list(repository),
              follow.source().isEmpty() ? status.getSourceClusterId() : follow.source());
      if (status.getPhase() != Phase.IDLE
          || !backups.newest().getId().equals(status.getBackupId())) {
        result = new StandbyUpdate(client, repository, backups.newest()).run();
      }
    }
    if (result.getIsApplied() || isOnce) {
      print(result);
    }
    if (!backups.problem().isEmpty()) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(
          backups.problem() + ", so the standby stays at " + result.getBackupId());
    }
  }

  /** Summaries never change, so the usual check reads none. */
  private BackupListing list(Repository repository) {
    List<String> ids = repository.backupIds();
    if (!ids.equals(listing.getBackupsList().stream().map(BackupSummary::getId).sorted().toList())
        || listing.getDamagedIdsCount() > 0) {
      listing = repository.backups(ids);
    }
    return listing;
  }

  private void print(UpdateReport result) {
    output.result(
        result,
        result.getBackupId(),
        result.getIsApplied()
            ? "applied backup %s; sent %s"
                .formatted(result.getBackupId(), ByteSize.format(result.getSentBytes()))
            : "the standby has backup " + result.getBackupId() + " already");
    if (result.getUnusableAccessKeys() > 0) {
      output.hint(
          "warning: %d access keys do not work here; start the nodes with --access-key-secret and the primary's secret file"
              .formatted(result.getUnusableAccessKeys()));
    }
  }

  /** Holds the lock during the call, so that a heartbeat cannot overtake a result. */
  private synchronized void report(StandbyClient standby, Consumer<FollowerReport.Builder> change) {
    change.accept(report);
    try {
      phase = standby.status().getPhase();
      if (phase != Phase.NONE && phase != Phase.PROMOTED) {
        standby.report(report.build());
      }
    } catch (TrivetException e) {
      output.hint("failed to report to the standby: " + e.getMessage());
    }
  }
}
