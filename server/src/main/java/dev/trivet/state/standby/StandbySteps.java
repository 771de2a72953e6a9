package dev.trivet.state.standby;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.RestorePlan;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.snapshot.SnapshotHead;
import dev.trivet.proto.standby.ChunkList;
import dev.trivet.proto.standby.ChunkRecord;
import dev.trivet.proto.standby.FollowedBackup;
import dev.trivet.proto.standby.FollowerReport;
import dev.trivet.proto.standby.Promotion;
import dev.trivet.proto.standby.SealUpdate;
import dev.trivet.proto.standby.StagedChunk;
import dev.trivet.proto.standby.StandbyRecord;
import dev.trivet.proto.standby.StandbyResult;
import dev.trivet.proto.standby.StandbyStatus;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.proto.standby.StandbyStep;
import dev.trivet.state.backup.CounterBump;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.objects.ObjectCommands;
import dev.trivet.state.volumes.RestoredVolume;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.util.List;
import java.util.stream.Stream;

/**
 * Applies what the follower and the operator send to a standby. Every step may be applied twice,
 * and none changes the data that readers see.
 */
public final class StandbySteps {
  // The limits are part of the log's format.
  private static final int MAX_LISTED = 1024;
  private static final int MAX_MESSAGE_BYTES = 8 << 10;

  private final EntryContext context;
  private final Batch rows;
  private final ChunkTable chunks;
  private final StandbyRecord.Builder record;
  private final StandbyStatus.Builder status;
  private final StandbyResult.Builder result = StandbyResult.newBuilder();

  private StandbySteps(EntryContext context) {
    this.context = context;
    this.rows = context.rows();
    this.chunks = new ChunkTable(rows);
    this.record = StandbyState.read(rows).toBuilder();
    this.status = record.getStatusBuilder();
  }

  public static Outcome apply(EntryContext context, StandbyStep step) {
    return ObjectCommands.atomically(
        context,
        () -> Outcome.newBuilder().setStandby(new StandbySteps(context).run(step)).build());
  }

  private StandbyResult run(StandbyStep step) {
    if (status.getPhase() == Phase.NONE && !step.hasBegin()) {
      throw rejected("this cluster is not a standby");
    }
    if (status.getPhase() == Phase.PROMOTED && !step.hasPromote()) {
      throw rejected("this cluster was promoted, and follows no repository any more");
    }
    if (step.getBegin().getSerializedSize() + step.getReport().getSerializedSize()
        > MAX_MESSAGE_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception("this step of a standby has at most 8 KiB");
    }
    switch (step.getKindCase()) {
      case BEGIN -> begin(step.getBegin());
      case LIST -> whileReceiving(step, () -> list(step.getList()));
      case CHUNK -> whileReceiving(step, () -> receive(step.getChunk()));
      case SEAL -> whileReceiving(step, () -> seal(step.getSeal()));
      case REPORT -> report(step.getReport());
      case PROMOTE -> promote(step.getPromote());
      case KIND_NOT_SET ->
          throw ErrorCode.INVALID_ARGUMENT.exception("the standby's step is empty");
    }
    StandbyState.write(rows, record);
    return result.setStatus(status).build();
  }

  private void report(FollowerReport report) {
    boolean isDated =
        report.getReportedMillis() != 0 && FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_6;
    status.setFollower(
        isDated ? report : report.toBuilder().setReportedMillis(context.timeMillis()).build());
  }

  private void begin(FollowedBackup backup) {
    if (status.getPhase() == Phase.NONE) {
      becomeStandby(backup.getHead().getKeys().getClusterId());
    }
    requireSuccessor(backup);
    if (backup.getId().equals(status.getBackupId())) {
      // The newer backup is gone from the repository.
      if (status.getPhase() == Phase.RECEIVING) {
        discard();
      }
    } else if (status.getPhase() == Phase.RECEIVING && !record.getPending().equals(backup)) {
      discard();
    } else if (status.getPhase() == Phase.IDLE) {
      record.setPending(backup).clearListedChunks().clearMissingChunks();
      status.setPendingBackupId(backup.getId()).setUpdateNumber(status.getUpdateNumber() + 1);
      StandbyState.enter(record, Phase.RECEIVING);
      // Parts are stored under their numbers at once, and may outlast a promotion.
      context.set(
          Counter.OBJECT_VERSION,
          Math.max(context.get(Counter.OBJECT_VERSION), backup.getHead().getObjectVersion()));
    }
  }

  private void discard() {
    record.clearPending();
    status.clearPendingBackupId();
    rows.delete(Table.STANDBY, ChunkStager.SETTINGS);
    StandbyState.enter(record, Phase.DISCARDING);
  }

  private void becomeStandby(String source) {
    if (context.get(Counter.REVISION) != 1
        || Stream.of(
                Table.LEASE,
                Table.VOLUME,
                Table.SWEEP,
                Table.BUCKET,
                Table.PART,
                Table.PART_SWEEP,
                Table.RESTORE)
            .anyMatch(this::hasRows)) {
      throw rejected(
          "only a new, empty cluster can become a standby; this one has had keys, or has leases, buckets or volumes (the trash counts)");
    }
    RestoreJob job =
        RestoreJob.newBuilder()
            .setId(context.next(Counter.RESTORE_JOB))
            .setPlan(RestorePlan.newBuilder().setKind(Section.Kind.CLUSTER))
            .setExpiresMillis(Long.MAX_VALUE)
            .build();
    RestoreJobs.write(rows, job);
    status.setPhase(Phase.IDLE).setJob(job.getId()).setSourceClusterId(source);
    context.set(Counter.STANDBY, 1);
  }

  private void requireSuccessor(FollowedBackup backup) {
    SnapshotHead head = backup.getHead().getKeys();
    int level = backup.getHead().getFeatureLevel();
    if (backup.getId().isEmpty() || backup.getEnd().getRevision() < 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the step names no backup");
    }
    if (Integer.compareUnsigned(level, FeatureLevel.in(rows)) > 0) {
      throw FeatureLevel.tooLow(level, FeatureLevel.in(rows));
    }
    if (!head.getClusterId().equals(status.getSourceClusterId())) {
      throw rejected(
          "this standby follows cluster "
              + status.getSourceClusterId()
              + ", not "
              + head.getClusterId());
    }
    if (precedesHeld(backup)
        || backup.getEnd().getRevision() < context.get(Counter.REVISION)
        || backup.getEnd().getCompactedRevision() < context.get(Counter.COMPACTED_REVISION)) {
      throw rejected(
          "backup "
              + backup.getId()
              + " is older than "
              + status.getBackupId()
              + ", which the standby holds");
    }
    if (backup.getEnd().getIsAuthEnabled() && context.get(Counter.AUTH_ENABLED) == 0) {
      throw rejected(
          "the backed-up cluster has authentication on; enable it on this one too, or everyone could read the data here");
    }
  }

  /** Dates decide only if a backup lacks its place in the log, and the held one is plausible. */
  private boolean precedesHeld(FollowedBackup backup) {
    if (backup.getLogIndex() != 0 && status.getLogIndex() != 0) {
      return backup.getLogIndex() < status.getLogIndex();
    }
    return backup.getHead().getKeys().getTakenMillis() < status.getTakenMillis()
        && (backup.getLogIndex() == 0 || status.getTakenMillis() <= context.timeMillis());
  }

  /** A step of an update that is sealed already is a retry, and changes nothing. */
  private void whileReceiving(StandbyStep step, Runnable work) {
    boolean isSealed = step.getUpdateNumber() == record.getSealedUpdate();
    if (isSealed) {
      return;
    }
    if (step.getUpdateNumber() != status.getUpdateNumber()
        || status.getPhase() != Phase.RECEIVING) {
      throw rejected("the update was replaced by another one; run only one follower");
    }
    work.run();
  }

  private void list(ChunkList list) {
    if (list.getIdsCount() > MAX_LISTED
        || Long.compareUnsigned(list.getOffset(), record.getListedChunks()) > 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "chunks are listed in order, at most 1,024 at a time");
    }
    for (ByteString id : list.getIdsList()) {
      ChunkRecord known = chunks.find(id);
      if (known == null) {
        known = ChunkRecord.newBuilder().setAddedIn(status.getUpdateNumber()).build();
        record.setMissingChunks(record.getMissingChunks() + 1);
      }
      chunks.put(id, known.toBuilder().setListedIn(status.getUpdateNumber()));
      if (!known.getIsReceived()) {
        result.addMissingIds(id);
      }
    }
    record.setListedChunks(
        Math.max(record.getListedChunks(), list.getOffset() + list.getIdsCount()));
  }

  private void receive(StagedChunk chunk) {
    ChunkRecord known = chunks.find(chunk.getId());
    if (known == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the chunk was not listed");
    }
    if (!known.getIsReceived()) {
      chunks.putKeys(
          chunk.getId(),
          new ChunkStager(context, status).stage(chunk.getSection(), chunk.getRows()));
      chunks.put(chunk.getId(), known.toBuilder().setIsReceived(true));
      record.setMissingChunks(record.getMissingChunks() - 1);
    }
  }

  private void seal(SealUpdate seal) {
    if (seal.getChunks() == 0
        || seal.getChunks() != record.getListedChunks()
        || record.getMissingChunks() != 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the update lacks some of its chunks");
    }
    StandbyState.enter(record.setSealedUpdate(status.getUpdateNumber()), Phase.COMPARING);
  }

  /** Does nothing while a sealed update is being applied. */
  private void promote(Promotion promotion) {
    if (List.of(Phase.COMPARING, Phase.MERGING, Phase.PROMOTED).contains(status.getPhase())) {
      return;
    }
    if (status.getBackupId().isEmpty() && !promotion.getAllowEmpty()) {
      throw rejected(
          "the standby has not finished its first backup, and has no data; --allow-empty makes it an empty cluster");
    }
    RestoreJobs.write(
        rows,
        RestoreJobs.requireActive(rows, status.getJob()).toBuilder().setIsEnded(true).build());
    VolumeQueries.volumes(rows).forEach(volume -> RestoredVolume.resumeSchedule(context, volume));
    context.set(Counter.STANDBY, 0);
    CounterBump.skipObjectNumbers(context, context.get(Counter.OBJECT_VERSION));
    CounterBump.skipRevisions(context, promotion.getRevisionBump());
    // Gives every lease its full TTL.
    context.tell(new Change.Restored(context.get(Counter.REVISION)));
    status.setPromotedMillis(context.timeMillis());
    StandbyState.enter(record.clearPending().setHasLeftovers(true), Phase.PROMOTED);
  }

  private boolean hasRows(Table table) {
    try (Cursor cursor = rows.scan(table, new byte[0], null)) {
      return cursor.next();
    }
  }

  private static TrivetException rejected(String reason) {
    return ErrorCode.STANDBY_REFUSED.exception(reason);
  }
}
