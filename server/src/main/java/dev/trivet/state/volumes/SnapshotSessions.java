package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import org.jspecify.annotations.Nullable;

/**
 * Read-only sessions on snapshots. They do not hold the volume, so any number of them can exist
 * alongside its mount. Each is a user of its snapshot.
 */
final class SnapshotSessions {
  /** In the cluster. A new leader extends all sessions in one command. */
  private static final int MAX_SESSIONS = 10_000;

  private SnapshotSessions() {}

  /**
   * Opens a session on a snapshot, or rejects one on a volume that is being rolled back.
   *
   * @return null if the command is for the live volume and may proceed
   */
  static @Nullable Outcome intercept(EntryContext context, OpenSession command, String user) {
    SnapshotName name = SnapshotName.parse(command.getVolume());
    SessionRecord known = VolumeQueries.session(context.rows(), command.getSessionId());
    try {
      if (known != null && (known.getSnapshotGeneration() != 0 || name.snapshot() != null)) {
        return outcome(context, command, requireRetry(known, command));
      }
      VolumeRecord volume = VolumeView.requireVolume(context.rows(), name.volume());
      if (name.snapshot() == null) {
        Rollback.requireNone(volume);
        return null;
      }
      requireRoom(context);
      VolumeSnapshot snapshot = Snapshots.acquire(context, volume, name);
      context.next(Counter.SNAPSHOT_SESSIONS);
      return outcome(
          context,
          command,
          SessionRecord.newBuilder()
              .setSessionId(command.getSessionId())
              .setVolumeId(volume.getId())
              .setVolume(command.getVolume())
              .setHolder(command.getHolder())
              .setTtlMillis(command.getTtlMillis())
              .setUser(user)
              .setIsReadOnly(true)
              .setSnapshotGeneration(snapshot.getGeneration())
              .build());
    } catch (TrivetException rejection) {
      return Mutations.reject(rejection);
    }
  }

  /** Called once the session's rows are deleted. */
  static void ended(EntryContext context, SessionRecord session) {
    context.set(Counter.SNAPSHOT_SESSIONS, context.get(Counter.SNAPSHOT_SESSIONS) - 1);
    Snapshots.release(context, session.getVolumeId(), session.getSnapshotGeneration());
  }

  private static SessionRecord requireRetry(SessionRecord known, OpenSession command) {
    if (!known.getVolume().equals(command.getVolume())) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the session's id is in use by one of volume " + known.getVolume());
    }
    return known;
  }

  private static void requireRoom(EntryContext context) {
    if (context.get(Counter.SNAPSHOT_SESSIONS) >= MAX_SESSIONS) {
      throw ErrorCode.NOT_PERMITTED.exception(
          MAX_SESSIONS + " snapshots are mounted, which is the limit");
    }
  }

  private static Outcome outcome(EntryContext context, OpenSession command, SessionRecord session) {
    return Outcome.newBuilder().setSession(SessionLeases.open(context, session, command)).build();
  }
}
