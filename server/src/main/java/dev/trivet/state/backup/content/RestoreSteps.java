package dev.trivet.state.backup.content;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.accesskeys.AccessKeyRecord;
import dev.trivet.proto.backup.AddExtent;
import dev.trivet.proto.backup.BackupHead;
import dev.trivet.proto.backup.RestoreChunk;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestorePlan;
import dev.trivet.proto.backup.RestoreStep;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.log.ClusterSettings;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.snapshot.SnapshotEnd;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import dev.trivet.state.auth.AccessKeyTable;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.CounterBump;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.backup.RestoredIds;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.cluster.Settings;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.objects.RestoredBucket;
import dev.trivet.state.snapshots.RestoreCommands;
import dev.trivet.state.volumes.RestoredVolume;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.util.List;
import java.util.function.BiPredicate;

/**
 * Applies the steps of a restore job. Every step may be applied twice.
 *
 * <p>A job of the whole cluster blocks the key-value store and the creation of volumes and buckets
 * from its beginning to its end. Once it has applied a chunk it can only be finished. A job of one
 * volume or bucket can be cancelled at any time, and {@link RestoreCleanup} then removes its rows.
 */
public final class RestoreSteps {
  /** Stands in for a table's name. The row's value is the replicated settings. */
  public static final String SETTINGS = "settings";

  /** How long an interrupted restore of a volume or bucket can be continued. */
  private static final long IDLE_MILLIS = 24 * 3_600_000L;

  private static final int MAX_JOBS = 32;

  private final EntryContext context;
  private final Batch rows;

  private RestoreSteps(EntryContext context) {
    this.context = context;
    this.rows = context.rows();
  }

  /** The outcome is the job. */
  public static Outcome apply(EntryContext context, RestoreStep step) {
    return ObjectCommands.atomically(
        context,
        () -> Outcome.newBuilder().setRestoreJob(new RestoreSteps(context).run(step)).build());
  }

  private RestoreJob run(RestoreStep step) {
    return switch (step.getKindCase()) {
      case BEGIN -> begin(step.getBegin());
      case ADD_EXTENT ->
          addExtent(RestoreJobs.requireActive(rows, step.getJob()), step.getAddExtent());
      case CHUNK -> chunk(RestoreJobs.requireActive(rows, step.getJob()), step.getChunk());
      case FINISH, CANCEL -> {
        RestoreJob job = RestoreJobs.active(rows, step.getJob());
        if (job == null) {
          yield RestoreJob.newBuilder().setId(step.getJob()).setIsEnded(true).build();
        }
        yield step.hasFinish() ? finish(job, step.getFinish()) : cancel(job);
      }
      case KIND_NOT_SET -> throw ErrorCode.INVALID_ARGUMENT.exception("the restore step is empty");
    };
  }

  private RestoreJob begin(RestorePlan plan) {
    if (Integer.compareUnsigned(plan.getHead().getFeatureLevel(), FeatureLevel.in(rows)) > 0) {
      throw FeatureLevel.tooLow(plan.getHead().getFeatureLevel(), FeatureLevel.in(rows));
    }
    List<RestoreJob> jobs = RestoreJobs.all(rows);
    for (RestoreJob job : jobs) {
      RestorePlan other = job.getPlan();
      if (!job.getIsEnded() && other.equals(plan)) {
        return save(job.toBuilder());
      }
      if (!job.getIsEnded()
          && other.getKind() == plan.getKind()
          && other.getName().equals(plan.getName())) {
        var _ = cancel(job);
      } else if (!job.getIsEnded() && (isOfCluster(other) || isOfCluster(plan))) {
        throw ErrorCode.RESTORE_REFUSED.exception("another restore is in progress");
      }
    }
    if (jobs.size() >= MAX_JOBS) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception(MAX_JOBS + " restores are in progress");
    }
    // Discarded objects would collide with the ones that keep their name or version numbers.
    if ((isOfCluster(plan) && !jobs.isEmpty())
        || RestoreJobs.isReserved(rows, plan.getKind(), plan.getName())) {
      return RestoreJob.getDefaultInstance();
    }
    switch (plan.getKind()) {
      case CLUSTER -> beginCluster(plan.getHead());
      case VOLUME -> RestoredVolume.requireFreeName(context, plan.getName());
      case BUCKET -> RestoredBucket.requireFreeName(rows, plan.getName());
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw ErrorCode.INVALID_ARGUMENT.exception("unknown kind of restore");
    }
    if (plan.getKind() != Section.Kind.VOLUME) {
      CounterBump.skipObjectNumbers(context, plan.getHead().getObjectVersion());
    }
    return save(RestoreJob.newBuilder().setId(context.next(Counter.RESTORE_JOB)).setPlan(plan));
  }

  private void beginCluster(BackupHead head) {
    if (context.get(Counter.VOLUME_COUNT) > 0 || hasRows(Table.BUCKET) || hasRows(Table.PART)) {
      throw ErrorCode.RESTORE_REFUSED.exception(
          "this cluster has volumes or buckets: restore everything into a new cluster, or one"
              + " volume or bucket into this one");
    }
    // A cluster that started with authentication is never without users. They stay, and the backup
    // adds those with other names.
    boolean mergesUsers =
        context.get(Counter.AUTH_ENABLED) != 0 && FeatureLevel.in(rows) >= FeatureLevel.LAYOUT;
    RestoreCommands.begin(
        context,
        mergesUsers
            ? head.getKeys().toBuilder().clearUsers().clearRoles().build()
            : head.getKeys());
    long lastVersion = Math.max(context.get(Counter.OBJECT_VERSION), head.getObjectVersion());
    context.set(Counter.OBJECT_VERSION, lastVersion);
  }

  private RestoreJob addExtent(RestoreJob job, AddExtent added) {
    ExtentId id = ExtentId.of(added.getExtent().getId());
    long ageMillis = context.timeMillis() - added.getUploadBeganMillis();
    if (ageMillis > ObjectCommands.MAX_UPLOAD_AGE_MILLIS
        || !ExtentReferences.mayRetain(context, id)) {
      throw ErrorCode.UPLOAD_EXPIRED.exception();
    }
    ExtentReferences.retain(context, id, added.getExtent().getSizeBytes());
    byte[] key = RestoreJobs.Mapping.EXTENT.key(job.getId(), added.getSourceId().toByteArray());
    if (rows.get(Table.RESTORE, key) == null) {
      rows.put(Table.RESTORE, key, id.toBytes());
    } else {
      // A retry. If it has uploaded the extent again, that copy becomes garbage.
      ExtentReferences.release(context, id);
    }
    return save(job.toBuilder());
  }

  private RestoreJob chunk(RestoreJob job, RestoreChunk chunk) {
    int order = Long.compareUnsigned(chunk.getSequence(), job.getNextSequence());
    if (order < 0) {
      return job;
    }
    RestorePlan plan = job.getPlan();
    Section section = chunk.getSection();
    if (order > 0 || (!isOfCluster(plan) && section.getKind() != plan.getKind())) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the chunk is not the next one of this restore");
    }
    RestoredIds ids = new RestoredIds(context, job);
    String name = isOfCluster(plan) ? section.getName() : plan.getName();
    BiPredicate<String, SnapshotRow> target =
        switch (section.getKind()) {
          case CLUSTER -> this::clusterRow;
          case VOLUME -> new RestoredVolume(context, ids, section.getVolumeId(), name)::apply;
          case BUCKET ->
              bucketRows(new RestoredBucket(context, ids, name, section.getName()), name);
          case KIND_UNSPECIFIED, UNRECOGNIZED ->
              throw ErrorCode.INVALID_ARGUMENT.exception(
                  "the backup has a section of an unknown kind: use a newer version");
        };
    boolean isPublished = job.getIsPublished();
    for (SnapshotRows table : chunk.getRows().getTablesList()) {
      for (SnapshotRow row : table.getRowsList()) {
        isPublished |= target.test(table.getTable(), row);
      }
    }
    return save(
        job.toBuilder().setNextSequence(chunk.getSequence() + 1).setIsPublished(isPublished));
  }

  /** A bucket's access keys follow its own row. */
  private BiPredicate<String, SnapshotRow> bucketRows(RestoredBucket bucket, String name) {
    boolean takesKeys = FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_8;
    return (table, row) -> {
      if (!takesKeys || !table.equals(Table.ACCESS_KEY.familyName())) {
        return bucket.apply(table, row);
      }
      AccessKeyTable.restore(
          context, RestoredIds.parse(AccessKeyRecord.parser(), row.getValue()), name);
      return false;
    };
  }

  /** Returns false: such a row publishes nothing. */
  private boolean clusterRow(String table, SnapshotRow row) {
    if (table.equals(SETTINGS)) {
      var _ =
          Settings.change(
              context,
              Settings.portable(RestoredIds.parse(ClusterSettings.parser(), row.getValue())));
    } else if (BackupScope.KEYS.has(table)) {
      RestoreCommands.take(context, SnapshotRows.newBuilder().setTable(table).addRows(row).build());
    } else {
      rows.put(
          BackupScope.CLUSTER.table(table),
          row.getKey().toByteArray(),
          row.getValue().toByteArray());
    }
    return false;
  }

  private RestoreJob finish(RestoreJob job, SnapshotEnd end) {
    if (isOfCluster(job.getPlan())) {
      RestoreCommands.end(context, end);
    } else if (!job.getIsPublished()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the restore lacks its last chunk");
    }
    return save(job.toBuilder().setIsEnded(true));
  }

  private RestoreJob cancel(RestoreJob job) {
    if (isOfCluster(job.getPlan())) {
      if (job.getNextSequence() > 0) {
        throw ErrorCode.RESTORE_REFUSED.exception(
            "this cluster holds part of another backup: run that restore again to finish it");
      }
      RestoreCommands.abandon(context);
    }
    return save(job.toBuilder().setIsEnded(true));
  }

  private RestoreJob save(RestoreJob.Builder changed) {
    long expires =
        isOfCluster(changed.getPlan()) ? Long.MAX_VALUE : context.timeMillis() + IDLE_MILLIS;
    RestoreJob job = changed.setExpiresMillis(expires).build();
    RestoreJobs.write(rows, job);
    return job;
  }

  private boolean hasRows(Table table) {
    try (Cursor cursor = rows.scan(table, new byte[0], null)) {
      return cursor.next();
    }
  }

  private static boolean isOfCluster(RestorePlan plan) {
    return plan.getKind() == Section.Kind.CLUSTER;
  }
}
