package dev.trivet.files.internal.sharing;

import dev.trivet.files.internal.changes.Orphans;
import dev.trivet.files.internal.changes.StoredFiles;
import dev.trivet.files.internal.content.OpenFiles;
import dev.trivet.files.internal.feed.ChangeFollower;
import dev.trivet.files.internal.feed.MountUpdater;
import dev.trivet.files.internal.session.Cluster;
import dev.trivet.proto.sharing.MountUpdate;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Acknowledges changes in the log, declines offers, and releases unlinked files. Thread-safe. */
final class Acknowledger {
  private static final Duration IDLE = Duration.ofMillis(100);
  private static final Duration LEASE_CHECK = Duration.ofMillis(20);

  /** While polls carry the acknowledgements, the log needs them only for trimming and renewals. */
  private static final Duration LOG_INTERVAL = Duration.ofMillis(250);

  /** The inodes of the offer at a position that this mount still uses. */
  private record Declined(long position, List<Long> inodes) {}

  private final Cluster cluster;
  private final ChangeFollower follower;
  private final MountUpdater updates;
  private final EntryLeases leases;
  private final OpenFiles files;

  /** Not committed yet; oldest first. A mount has one offer at a time. */
  private final Queue<Declined> declined = new ConcurrentLinkedQueue<>();

  /** Confined to the thread that calls {@link #step}. */
  private long nextLogNanos;

  Acknowledger(StoredFiles store, MountUpdater updates, EntryLeases leases, OpenFiles files) {
    this.cluster = store.cluster();
    this.follower = store.follower();
    this.updates = updates;
    this.leases = leases;
    this.files = files;
    this.nextLogNanos = cluster.nanoTime();
  }

  /** Must be called before the offer counts as applied. */
  void decline(long position, List<Long> inodes) {
    declined.add(new Declined(position, inodes));
  }

  /** The last of the applied changes that may be acknowledged. */
  long acknowledgeable(long applied) {
    Declined first = declined.peek();
    return leases.acknowledgeable(
        first == null ? applied : Math.min(applied, first.position() - 1));
  }

  /** Sends what is due, or waits briefly for something to be. */
  void step() {
    long applied = follower.applied();
    Declined first = declined.peek();
    if (first != null) {
      long position = leases.acknowledgeable(Math.min(applied, first.position()));
      updates.send(MountUpdate.newBuilder().addAllRecall(first.inodes()).setAcknowledged(position));
      declined.remove();
      // The running poll could not acknowledge the changes that followed the offer.
      nextLogNanos = cluster.nanoTime();
    } else if (!sendDue(applied)) {
      // No mount waits for the acknowledgement of this mount's own changes, which only trims the
      // feed.
      follower.awaitForeign(applied, updates.acknowledged() < applied ? LEASE_CHECK : IDLE);
    }
  }

  /** Returns whether more may be due. */
  private boolean sendDue(long applied) {
    if (follower.isRelayed() && cluster.nanoTime() - nextLogNanos < 0) {
      return false;
    }
    long position = acknowledgeable(applied);
    List<Long> released = files.takeReleasable(applied, /* ignoresGrace= */ false);
    if (position > updates.acknowledged() || !released.isEmpty()) {
      updates.send(MountUpdate.newBuilder().setAcknowledged(position).addAllReleased(released));
      if (released.size() == Orphans.MAX_RELEASED_AT_ONCE) {
        return true;
      }
      nextLogNanos = cluster.nanoTime() + LOG_INTERVAL.toNanos();
    }
    return false;
  }

  /** Releases every unlinked file that is not in use. */
  void releaseAll(long applied) {
    while (true) {
      List<Long> released = files.takeReleasable(applied, /* ignoresGrace= */ true);
      if (released.isEmpty()) {
        return;
      }
      updates.send(MountUpdate.newBuilder().addAllReleased(released));
    }
  }
}
