package dev.trivet.files.feed;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.session.Cluster;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

/** Sends this mount's updates, which do not go through its queue. Thread-safe. */
public final class MountUpdater {
  private final Cluster cluster;

  /** One numbered update is in flight at a time. */
  private final ReentrantLock numbering = LockOrder.newFairLock(LockRank.UPDATES);

  private final AtomicLong sequence = new AtomicLong();
  private final AtomicLong lockSequence = new AtomicLong();
  private final AtomicLong acknowledged = new AtomicLong();

  public MountUpdater(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Makes later updates follow a number. Called before the first one. */
  public void continueAfter(long base) {
    sequence.set(base);
    lockSequence.set(base);
  }

  /** The highest acknowledgement that is committed. */
  public long acknowledged() {
    return acknowledged.get();
  }

  /** A renewal has committed an acknowledgement. */
  public void renewed(long position) {
    acknowledged.accumulateAndGet(position, Math::max);
  }

  /** The next number for a request to the leader's locks. They rise across processes too. */
  public long nextLockSequence() {
    return lockSequence.incrementAndGet();
  }

  /** Sends a request for a mode. */
  public MountUpdateResult request(MountUpdate.Builder update) {
    numbering.lock();
    try {
      return send(update.setSequence(sequence.incrementAndGet()));
    } finally {
      numbering.unlock();
    }
  }

  /** After a failure it is unknown what the cluster believes of this mount, so it is fenced. */
  public MountUpdateResult send(MountUpdate.Builder update) {
    try {
      MountUpdateResult result =
          cluster.call(
              SharedMountsGrpc.getUpdateMountMethod(),
              update.setSessionId(cluster.sessionId()).build());
      acknowledged.accumulateAndGet(update.getAcknowledged(), Math::max);
      return result;
    } catch (TrivetException e) {
      cluster.fence(e);
      throw ErrorCode.SESSION_EXPIRED.exception("the mount is fenced", e);
    }
  }
}
