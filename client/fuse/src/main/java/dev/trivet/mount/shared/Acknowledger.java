package dev.trivet.mount.shared;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/** Sends this mount's updates: acknowledgements, released files, locks and mode. Thread-safe. */
final class Acknowledger {
  private static final Duration IDLE = Duration.ofMillis(100);
  private static final Duration LEASE_CHECK = Duration.ofMillis(20);

  /** While polls carry the acknowledgements, the log needs them only for trimming and renewals. */
  private static final Duration LOG_INTERVAL = Duration.ofMillis(250);

  private final SharedSession session;
  private final ChangeFollower follower;
  private final EntryLeases leases;
  private final FileTable files;

  /** One numbered update is in flight at a time. */
  private final ReentrantLock numbering = new ReentrantLock(true);

  private long sequence;

  /** Confined to the thread that calls {@link #step}. */
  private long acknowledged;

  private long nextLogNanos = System.nanoTime();

  Acknowledger(
      SharedSession session, ChangeFollower follower, EntryLeases leases, FileTable files) {
    this.session = session;
    this.follower = follower;
    this.leases = leases;
    this.files = files;
  }

  /** Makes later updates follow a number. Called before the first one. */
  void continueAfter(long base) {
    sequence = base;
  }

  /** Sends what is due, or waits briefly for something to be. */
  void step() throws InterruptedException {
    long applied = follower.applied();
    // No mount waits for the acknowledgement of this mount's own changes, which only trims the
    // feed.
    if (!sendDue(applied)) {
      follower.awaitForeign(applied, acknowledged < applied ? LEASE_CHECK : IDLE);
    }
  }

  /** As {@link #step}, on the same thread, without the wait. */
  void sendDue() {
    var _ = sendDue(follower.applied());
  }

  /** Returns whether more may be due. */
  private boolean sendDue(long applied) {
    if (follower.isRelayed() && System.nanoTime() - nextLogNanos < 0) {
      return false;
    }
    long position = leases.acknowledgeable(applied);
    List<Long> released = files.takeReleasable(applied, false);
    if (position > acknowledged || !released.isEmpty()) {
      send(position, released);
      if (released.size() == FileTable.MAX_RELEASED_AT_ONCE) {
        return true;
      }
      nextLogNanos = System.nanoTime() + LOG_INTERVAL.toNanos();
    }
    return false;
  }

  /** Releases every unlinked file that is not open. No request may be running. */
  void releaseAll(long applied) {
    List<Long> released = files.takeReleasable(applied, true);
    while (!released.isEmpty()) {
      send(acknowledged, released);
      released = files.takeReleasable(applied, true);
    }
  }

  private void send(long position, List<Long> released) {
    var _ = call(MountUpdate.newBuilder().setAcknowledged(position).addAllReleased(released));
    acknowledged = Math.max(acknowledged, position);
  }

  /** Makes a conflict of {@link MappedWrites} a finding of the cluster's verdict. */
  void reportConflict(long inode) {
    var _ = call(MountUpdate.newBuilder().setMappedConflictInode(inode));
  }

  /** Sends a request for locks or for a mode. */
  MountUpdateResult request(MountUpdate.Builder update) {
    numbering.lock();
    try {
      return call(update.setSequence(++sequence));
    } finally {
      numbering.unlock();
    }
  }

  /** After a failure it is unknown what the cluster believes of this mount, so it is fenced. */
  private MountUpdateResult call(MountUpdate.Builder update) {
    try {
      return session.call(
          SharedMountsGrpc.getUpdateMountMethod(), update.setSessionId(session.id()).build());
    } catch (TrivetException e) {
      session.fence(e);
      throw ErrorCode.SESSION_EXPIRED.exception("the mount is fenced", e);
    }
  }
}
