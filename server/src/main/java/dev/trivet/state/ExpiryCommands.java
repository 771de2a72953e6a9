package dev.trivet.state;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.auth.AuthTokens;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.backup.content.RestoreCleanup;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.keys.Compaction;
import dev.trivet.state.leases.DueTable;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.standby.StandbyWork;
import dev.trivet.state.volumes.SessionCommands;
import dev.trivet.state.volumes.SnapshotSchedules;
import dev.trivet.state.volumes.Trash;
import dev.trivet.state.volumes.VolumeGarbageCollector;
import dev.trivet.state.volumes.index.IndexBackfill;
import java.util.List;

/** The leader's commands that expire sessions, tokens and trashed volumes by log time. */
final class ExpiryCommands {
  private ExpiryCommands() {}

  /**
   * Restores the full TTL of every session, because its mount could not renew without a leader.
   * Leases need no change: a new leader counts their full TTL from when it first reads them.
   */
  static Outcome takeLeadership(EntryContext context) {
    SessionCommands.extendAll(context);
    context.set(Counter.LEADERSHIP_TERM, context.position().term());
    return done();
  }

  /** Expires what is due, and does one step of pending indexing, compaction and file deletion. */
  static Outcome expireDue(EntryContext context, ExpireDue command) {
    if (context.get(Counter.LEADERSHIP_TERM) != context.position().term()) {
      return EntryContext.reject(
          ErrorCode.NOT_LEADER,
          "term "
              + context.position().term()
              + " has not taken leadership: the last that did is "
              + context.get(Counter.LEADERSHIP_TERM));
    }
    if (!command.getPausesBackfill()) {
      IndexBackfill.step(context.rows(), command.getLimit());
    }
    boolean snapshotsTogether = FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_8;
    boolean hasDueSchedule = false;
    for (DueTable.Due due :
        DueTable.dueBy(context.rows(), context.timeMillis(), command.getLimit())) {
      switch (due.kind()) {
        // Only older versions put leases in this index.
        case LEASE -> DueTable.remove(context, DueTable.Kind.LEASE, due.id(), due.expiryMillis());
        case SESSION -> SessionCommands.handleDue(context, due.id());
        case TRASHED_VOLUME -> Trash.expire(context, due.id());
        case SNAPSHOT_SCHEDULE -> {
          hasDueSchedule = true;
          if (!snapshotsTogether) {
            SnapshotSchedules.run(context, List.of(due.id()));
          }
        }
        case TOKEN -> AuthTokens.expire(context, due.id());
      }
    }
    if (hasDueSchedule && snapshotsTogether) {
      SnapshotSchedules.runAllDue(context);
    }
    if (FeatureLevel.in(context.rows()) >= FeatureLevel.EXTENDED_STORAGE) {
      BackupRuns.expire(context);
      RestoreCleanup.step(context);
    }
    if (!command.getPausesMerge() || !StandbyState.isMerging(context.rows())) {
      StandbyWork.step(context, command.getLimit());
    }
    // A standby's rows stay those of its backup, unfinished work included.
    if (!StandbyState.isActive(context.rows())) {
      Compaction.step(context);
      VolumeGarbageCollector.step(context, command.getLimit(), command.getPausesClones());
    }
    return done();
  }

  private static Outcome done() {
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }
}
