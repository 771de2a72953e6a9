package dev.trivet.state.standby;

import com.google.common.primitives.Longs;
import dev.trivet.proto.log.ClusterSettings;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.standby.FollowedBackup;
import dev.trivet.proto.standby.StandbyRecord;
import dev.trivet.state.auth.StandbyUsers;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.cluster.Settings;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.staging.StagedRows;
import dev.trivet.state.volumes.SessionCommands;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;

/**
 * The one command in which a standby's readers go from one backup to the next. It changes what is
 * not read through {@link StagedRows}. Its work is bounded by the limits on users, volumes and
 * sessions.
 */
final class Switchover {
  private Switchover() {}

  static void run(EntryContext context, StagedRows staged, StandbyRecord.Builder record) {
    endOutdatedSessions(context, staged);
    StandbyUsers.merge(context, staged);
    byte[] settings = context.rows().get(Table.STANDBY, ChunkStager.SETTINGS);
    if (settings != null) {
      var _ =
          Settings.change(
              context, Settings.portable(StandbyState.parse(ClusterSettings.parser(), settings)));
      context.rows().delete(Table.STANDBY, ChunkStager.SETTINGS);
    }
    FollowedBackup backup = record.getPending();
    context.set(Counter.VOLUME_COUNT, VolumeQueries.volumes(staged).size());
    context.set(Counter.REVISION, backup.getEnd().getRevision());
    context.set(Counter.COMPACTED_REVISION, backup.getEnd().getCompactedRevision());
    context.tell(new Change.Restored(backup.getEnd().getRevision()));
    record
        .clearPending()
        .getStatusBuilder()
        .clearPendingBackupId()
        .setBackupId(backup.getId())
        .setTakenMillis(backup.getHead().getKeys().getTakenMillis())
        .setLogIndex(backup.getLogIndex())
        .setAppliedMillis(context.timeMillis());
  }

  /** A mount caches what it has read, and would mix two backups. */
  private static void endOutdatedSessions(EntryContext context, StagedRows staged) {
    try (Cursor cursor = context.rows().scan(Table.SESSION, new byte[0], null)) {
      while (cursor.next()) {
        SessionRecord session = StandbyState.parse(SessionRecord.parser(), cursor.value());
        if (hasChanges(staged, session.getVolumeId())) {
          SessionCommands.expire(context, session.getSessionId());
        }
      }
    }
  }

  private static boolean hasChanges(StagedRows staged, long volume) {
    for (Table table : BackupScope.VOLUME.tables()) {
      try (Cursor changes =
          staged.changes(table, Longs.toByteArray(volume), Longs.toByteArray(volume + 1))) {
        if (changes.next()) {
          return true;
        }
      }
    }
    return false;
  }
}
