package dev.trivet.backup;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import dev.trivet.backup.format.SavedIndex;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.CancelRestore;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestorePlan;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.snapshot.SnapshotEnd;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Restores a backup, or one volume or bucket of it. All files are read and verified before the
 * first row is applied. If damage or a prune ends the restore, the job is cancelled, which frees
 * the extents sent so far; after any other failure the job stays, and the next attempt continues
 * it.
 *
 * <p>Files and blobs whose data the backup lacks come back as they were: they exist, and reading
 * the lost part fails.
 */
public final class RestoreTransfer {
  private static final Duration BEGIN_LIMIT = Duration.ofMinutes(10);

  /** From this feature level on, the cluster accepts access keys with the rows of a bucket. */
  private static final int BUCKET_KEYS_LEVEL = 11;

  /**
   * What to restore.
   *
   * @param kind CLUSTER for everything, and then both names are empty
   */
  public record Target(Section.Kind kind, String sourceName, String name) {
    public static final Target EVERYTHING = new Target(Section.Kind.CLUSTER, "", "");

    public boolean includes(Section section) {
      return kind == Section.Kind.CLUSTER
          || (section.getKind() == kind && section.getName().equals(sourceName));
    }
  }

  private final TrivetClient client;
  private final BackupCalls calls;
  private final Repository repository;
  private final BackupSummary backup;
  private final Target target;
  private final SavedIndex index;
  private final List<SavedSection> sections;

  /** Throws VOLUME_NOT_FOUND or BUCKET_NOT_FOUND if the backup lacks the target's source. */
  public RestoreTransfer(
      TrivetClient client, Repository repository, BackupSummary backup, Target target) {
    this.client = client;
    this.calls = new BackupCalls(client);
    this.repository = repository;
    this.backup = backup;
    this.target = target;
    this.index = repository.openIndex(backup);
    this.sections =
        index.sections().stream().filter(each -> target.includes(each.section())).toList();
    if (sections.isEmpty()) {
      Section wanted =
          Section.newBuilder().setKind(target.kind()).setName(target.sourceName()).build();
      ErrorCode code =
          target.kind() == Section.Kind.VOLUME
              ? ErrorCode.VOLUME_NOT_FOUND
              : ErrorCode.BUCKET_NOT_FOUND;
      throw code.exception("backup " + backup.getId() + " has no " + Sections.describe(wanted));
    }
  }

  private boolean isEverything() {
    return target.kind() == Section.Kind.CLUSTER;
  }

  /** Restores nothing if the repository lacks anything of the target. */
  public RestoreReport run() {
    return run(0, /* acceptsDamage= */ false);
  }

  /**
   * Restores all that is intact. The report names what is lost, and the damage that is to blame.
   *
   * @param revisionBump a restore of everything skips this many more revisions, and compacts the
   *     history
   */
  public RestoreReport runDespiteDamage(long revisionBump) {
    return Losses.requireAnything(run(revisionBump, /* acceptsDamage= */ true));
  }

  private RestoreReport run(long revisionBump, boolean acceptsDamage) {
    RestoreReport.Builder report = RestoreReport.newBuilder().setBackupId(backup.getId());
    Losses losses = new Losses(report);
    try (ContentReader reader = repository.reader()) {
      RestoreJob job = begin();
      Salvage salvage = new Salvage(reader, () -> repository.requirePresent(backup));
      try (ClusterRestore restore =
          new ClusterRestore(calls, job, reader, salvage, repository.progress(), losses)) {
        List<AccessKeyRecord> keys;
        try {
          keys = keysOfBucket(reader);
          report.setSentBytes(
              tellingPruneFromDamage(() -> restore.prepare(sections, acceptsDamage)));
        } catch (TrivetException e) {
          throw e.code() == ErrorCode.REPOSITORY_DAMAGED || e.code() == ErrorCode.BACKUP_NOT_FOUND
              ? cancelled(job, e)
              : e;
        }
        SnapshotEnd end = index.end().toBuilder().setRevisionBump(revisionBump).build();
        for (SavedSection section : Iterables.filter(sections, restore::canApply)) {
          end = restore.apply(section, end);
          report.addSections(renamed(section));
        }
        if (!keys.isEmpty()) {
          restore.applyLast(sections.getFirst().section(), SavedAccessKeys.rowsOf(keys));
        }
        finish(job, end, report);
        noteKeys(keys, report);
        for (SavedSection volume : Iterables.filter(sections, each -> !restore.canApply(each))) {
          restoreFiles(volume, report, losses);
        }
        losses.blame(salvage);
      }
    }
    return report.build();
  }

  private long tellingPruneFromDamage(LongSupplier read) {
    try {
      return read.getAsLong();
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.REPOSITORY_DAMAGED) {
        repository.requirePresent(backup);
      }
      throw e;
    }
  }

  /** The access keys that come back with a bucket. They were deleted with it, and name it. */
  private List<AccessKeyRecord> keysOfBucket(ContentReader reader) {
    if (target.kind() != Section.Kind.BUCKET || !target.name().equals(target.sourceName())) {
      return List.of();
    }
    Salvage salvage = new Salvage(reader, () -> repository.requirePresent(backup));
    List<AccessKeyRecord> keys = SavedAccessKeys.ofBucket(index, salvage, target.name());
    if (!salvage.problems().isEmpty()) {
      repository
          .progress()
          .note("warning: the bucket may lack access keys: " + salvage.problems().getFirst());
    }
    if (!keys.isEmpty() && client.cluster().status().getFeatureLevel() < BUCKET_KEYS_LEVEL) {
      repository
          .progress()
          .note(
              "warning: the bucket's access keys do not come back before 'trivet cluster finalize-upgrade'; create new ones");
      return List.of();
    }
    return keys;
  }

  private void noteKeys(List<AccessKeyRecord> saved, RestoreReport.Builder report) {
    if (saved.isEmpty()) {
      return;
    }
    Map<String, AccessKey> present =
        Maps.uniqueIndex(calls.accessKeys(), AccessKey::getAccessKeyId);
    for (AccessKeyRecord each : saved) {
      AccessKey key = present.get(each.getId());
      if (key == null) {
        repository
            .progress()
            .note(
                "warning: access key %s does not come back: the user %s is gone, or has too many keys"
                    .formatted(each.getId(), each.getSettings().getUser()));
      } else if (key.getStatus() == AccessKey.Status.WRONG_SECRET) {
        report.setUnusableAccessKeys(report.getUnusableAccessKeys() + 1);
      } else {
        repository.progress().note("access key " + each.getId() + " is back");
      }
    }
  }

  private Section renamed(SavedSection saved) {
    return isEverything()
        ? saved.section()
        : saved.section().toBuilder().setName(target.name()).build();
  }

  private void finish(RestoreJob job, SnapshotEnd end, RestoreReport.Builder report) {
    RestoreStep.Builder step = RestoreStep.newBuilder().setJob(job.getId());
    if (isEverything()) {
      // Before the last step, which may turn authentication on.
      report.setUnusableAccessKeys(calls.countUnusableAccessKeys());
      var _ = calls.restore(step.setFinish(end));
    } else if (report.getSectionsCount() > 0) {
      var _ = calls.restore(step.setFinish(SnapshotEnd.getDefaultInstance()));
    } else {
      cancel(job);
    }
  }

  /** Writes the readable files of a volume that lacks rows into a new volume. */
  private void restoreFiles(SavedSection saved, RestoreReport.Builder report, Losses losses) {
    String name = saved.section().getName();
    String volume = Sections.describe(saved.section());
    try (PathRestore files =
        new PathRestore(repository, name, List.of("/"), PathRestore.Existing.FAIL)) {
      if (!files.hasFiles(backup)) {
        losses.add(volume);
        return;
      }
      RestoreReport restored = files.intoVolume(backup, client, renamed(saved).getName());
      report.addSections(renamed(saved));
      losses.add("the owner, settings and snapshots of " + volume);
      losses.addAll(
          restored.getLostNamesList(), restored.getLostTotal() + restored.getFailedFiles());
    } catch (TrivetException e) {
      // The cluster may ask for a login by now, and the report must not get lost over that.
      losses.add(
          "%s (%s); 'trivet backup restore --volume %s --path /' restores its readable files"
              .formatted(volume, e.getMessage(), name));
    }
  }

  /** Gives up an interrupted restore of the target. */
  public void cancel() {
    cancel(begin());
  }

  private void cancel(RestoreJob job) {
    var _ =
        calls.restore(
            RestoreStep.newBuilder()
                .setJob(job.getId())
                .setCancel(CancelRestore.getDefaultInstance()));
  }

  private TrivetException cancelled(RestoreJob job, TrivetException damage) {
    try {
      cancel(job);
      return damage.code().exception(damage.getMessage() + "; nothing was restored", damage);
    } catch (TrivetException e) {
      return damage
          .code()
          .exception(
              damage.getMessage() + "; the restore was not cancelled: " + e.getMessage(), damage);
    }
  }

  private RestoreJob begin() {
    RestorePlan.Builder plan =
        RestorePlan.newBuilder()
            .setKind(target.kind())
            .setName(target.name())
            .setSourceName(target.sourceName())
            .setHead(index.head());
    RetryPolicy timeout = new RetryPolicy(BEGIN_LIMIT, false);
    while (true) {
      RestoreJob job = calls.restore(RestoreStep.newBuilder().setBegin(plan));
      if (job.getId() != 0) {
        return job;
      }
      timeout.pauseOrThrow(
          ErrorCode.TOO_MANY_REQUESTS.exception("an earlier restore is still being removed"));
    }
  }

  /** Returns the bytes that the job lacked. Throws REPOSITORY_DAMAGED at any damage. */
  public long sendExtents(long job, ContentReader reader) {
    try (ExtentUpload extents = new ExtentUpload(calls, repository.progress(), reader, job)) {
      return tellingPruneFromDamage(() ->
          extents.send(
              FluentIterable.from(sections).transformAndConcat(each -> each.parts(reader::read)),
              null));
    }
  }
}
