package dev.trivet.api.volumes;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.FollowChangesRequestOrBuilder;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.PartlySeen;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.volumes.SharedRead;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.LockEpochs;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.watch.MountSignals;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * What this node tells the mounts of shared volumes: the stored changes and status, and the
 * acknowledgements and turns that are only in its memory. Polls and subscriptions both use it.
 * Thread-safe.
 */
final class MountFeeds {
  /** Changes that no mount waits for are sent when there are this many. */
  private static final int MAX_DELAYED_CHANGES = 256;

  private static final int TURN_SLOTS = 1024;

  final CommandLog log;
  final Store store;
  final MountSignals signals;
  private final AuthInterceptor auth;
  private final AcknowledgementRelay relay = new AcknowledgementRelay();

  /** Sessions are hashed into the slots; a collision only makes a waiter ask again. */
  private final AtomicLongArray turns = new AtomicLongArray(TURN_SLOTS);

  MountFeeds(CommandLog log, Store store, MountSignals signals, AuthInterceptor auth) {
    this.log = log;
    this.store = store;
    this.signals = signals;
    this.auth = auth;
  }

  /** Fences and authorizes a read by the current caller. */
  SessionRecord session(Rows rows, long sessionId) {
    SessionRecord session = VolumeQueries.requireSession(rows, sessionId);
    auth.caller().storage(rows).requireRead(session);
    ChangeFeeds.requireShared(session);
    return session;
  }

  /** As {@link #session}, with the access that a command of the mount needs. */
  SessionRecord updatingSession(Rows rows, long sessionId) {
    SessionRecord session = session(rows, sessionId);
    if (!session.getIsReadOnly()) {
      auth.caller().storage(rows).requireWrite(session);
    }
    return session;
  }

  /** Passes a mount's acknowledgement on to the others. */
  void acknowledge(SessionRecord session, long position) {
    acknowledge(session, position, PartlySeen.getDefaultInstance());
  }

  /** The same, with what the mount has seen beyond the position. */
  void acknowledge(SessionRecord session, long position, PartlySeen partly) {
    if (relay.polled(session, position, partly)) {
      signals.acknowledged(session.getVolumeId());
    }
  }

  /** Tells a mount that it can have a lock for which it waits. */
  void startTurn(SessionRecord session) {
    turns.incrementAndGet(Math.floorMod(session.getSessionId(), TURN_SLOTS));
    signals.changed(session.getVolumeId());
  }

  private long turnsOf(SessionRecord session) {
    return turns.get(Math.floorMod(session.getSessionId(), TURN_SLOTS));
  }

  /** Whether a mount that knows what its request says should get a feed now. */
  boolean hasChanges(
      Rows rows, SessionRecord session, VolumeMounts mounts, FollowChangesRequestOrBuilder known) {
    return hasDueChanges(mounts, known)
        || (known.hasKnownLockTurns() && known.getKnownLockTurns() != turnsOf(session))
        || !status(rows, session, mounts).equals(known.getKnown());
  }

  private static boolean hasDueChanges(VolumeMounts mounts, FollowChangesRequestOrBuilder known) {
    long unseen = mounts.getPosition() - known.getAfter();
    return unseen >= (known.hasAcknowledged() ? MAX_DELAYED_CHANGES : 1)
        || mounts.getMountsList().stream()
            .anyMatch(other ->
                other.getSessionId() != known.getSessionId()
                    && other.getLastChange() > known.getAfter());
  }

  private MountStatus status(Rows rows, SessionRecord session, VolumeMounts mounts) {
    MountStatus status = relay.status(mounts, session);
    return mounts.getLockEpoch() == 0
        ? status
        : status.toBuilder()
            .setLockEpoch(LockEpochs.of(mounts, Store.appliedIn(rows).term()))
            .build();
  }

  /** The changes after a position, and the mount's status. */
  ChangeFeed.Builder feed(Rows rows, SessionRecord session, VolumeMounts mounts, long after) {
    return ChangeFeeds.changes(rows, session, mounts, after)
        .setStatus(status(rows, session, mounts))
        .setRelaysAcknowledgements(relay.reachesAll(mounts))
        .setLockTurns(turnsOf(session))
        .setLogIndex(Store.appliedIn(rows).index());
  }

  /** As {@link #feed}, with the attributes that other mounts have changed. */
  ChangeFeed.Builder feedWithAttributes(
      Rows rows, SessionRecord session, VolumeMounts mounts, long after) {
    ChangeFeed.Builder feed = feed(rows, session, mounts, after);
    return feed.getChangesCount() == 0
        ? feed
        : feed.addAllAttributes(
            new SharedRead(rows, session, mounts).changedAttributes(feed.getChangesList()));
  }
}
