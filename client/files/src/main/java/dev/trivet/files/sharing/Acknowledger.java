package dev.trivet.files.sharing;

import dev.trivet.client.internal.session.RenewalAcknowledgements;
import dev.trivet.files.changes.Orphans;
import dev.trivet.files.changes.StoredFiles;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.feed.ChangeFollower;
import dev.trivet.files.feed.MountUpdater;
import dev.trivet.files.session.Cluster;
import dev.trivet.proto.sessions.Acknowledgement;
import dev.trivet.proto.sessions.MountSessionsGrpc;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.PartlySeen;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Acknowledges the changes that a poll could not, declines offers, and releases unlinked files.
 *
 * <p>While a node passes acknowledgements on from memory, the log needs them only for trimming, and
 * the session's renewals carry them there. Thread-safe.
 */
final class Acknowledger implements RenewalAcknowledgements {
  private static final Duration IDLE = Duration.ofMillis(100);
  private static final Duration LEASE_CHECK = Duration.ofMillis(20);

  /** Between commands that release files, or that acknowledge what no renewal has. */
  private static final Duration LOG_INTERVAL = Duration.ofMillis(250);

  /** How long an acknowledgement waits for a renewal. */
  private static final Duration RENEWAL_WAIT = Duration.ofMillis(1500);

  /** A quarter of the changes that the cluster keeps before it makes writers wait. */
  private static final int MAX_UNLOGGED = 1024;

  /** The inodes of the offer at a position that this mount still uses. */
  private record Declined(long position, List<Long> inodes) {}

  private final Cluster cluster;
  private final ChangeFollower follower;
  private final MountUpdater updates;
  private final EntryLeases leases;
  private final OpenFiles files;

  /** Not committed yet; oldest first. A mount has one offer at a time. */
  private final Queue<Declined> declined = new ConcurrentLinkedQueue<>();

  private final Semaphore wakeUps = new Semaphore(0);

  /** When the log last had all that could be acknowledged. */
  private volatile long loggedNanos;

  // Confined to the thread that calls step.
  private long nextLogNanos;
  private long passedOn;
  private PartlySeen partlyPassedOn = PartlySeen.getDefaultInstance();

  Acknowledger(StoredFiles store, MountUpdater updates, EntryLeases leases, OpenFiles files) {
    this.cluster = store.cluster();
    this.follower = store.follower();
    this.updates = updates;
    this.leases = leases;
    this.files = files;
    this.nextLogNanos = cluster.nanoTime();
    this.loggedNanos = nextLogNanos;
  }

  /** Must be called before the offer counts as applied. */
  void decline(long position, List<Long> inodes) {
    declined.add(new Declined(position, inodes));
    wakeUps.release();
  }

  /** The last of the applied changes that may be acknowledged. */
  long acknowledgeable(long applied) {
    return leases.acknowledgeable(beforeDeclined(applied));
  }

  private long beforeDeclined(long applied) {
    Declined first = declined.peek();
    return first == null ? applied : Math.min(applied, first.position() - 1);
  }

  @Override
  public long acknowledgeable() {
    return acknowledgeable(follower.applied());
  }

  @Override
  public void committed(long position) {
    updates.renewed(position);
    loggedNanos = cluster.nanoTime();
  }

  /** Called when changes have arrived. */
  void wakeIfNeeded() {
    long foreign = follower.lastForeign();
    if (foreign > updates.acknowledged()
        && (!follower.isRelayed() || acknowledgeable() < foreign)
        && wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /** Sends what is due, or waits briefly for something to be. */
  void step() throws InterruptedException {
    long applied = follower.applied();
    Declined first = declined.peek();
    if (first != null) {
      long position = leases.acknowledgeable(Math.min(applied, first.position()));
      updates.send(MountUpdate.newBuilder().addAllRecall(first.inodes()).setAcknowledged(position));
      declined.remove();
      // The running poll could not acknowledge the changes that followed the offer.
      nextLogNanos = cluster.nanoTime();
    } else if (!sendDue(applied)) {
      boolean isHeldBack =
          Math.max(passedOn, Math.max(follower.passedOn(), updates.acknowledged()))
              < follower.lastForeign();
      if (wakeUps.tryAcquire((isHeldBack ? LEASE_CHECK : IDLE).toNanos(), TimeUnit.NANOSECONDS)) {
        wakeUps.drainPermits();
      }
    }
  }

  /** Returns whether more may be due. */
  private boolean sendDue(long applied) {
    long position = acknowledgeable(applied);
    boolean usesRenewals = follower.isRelayed();
    if (usesRenewals) {
      passOn(position, leases.partlySeen(beforeDeclined(applied)));
    }
    long now = cluster.nanoTime();
    long unlogged = position - updates.acknowledged();
    if (unlogged <= 0) {
      loggedNanos = now;
    }
    if (follower.isRelayed() && now - nextLogNanos < 0 && unlogged < MAX_UNLOGGED) {
      return false;
    }
    List<Long> released = files.takeReleasable(applied, /* ignoresGrace= */ false);
    boolean mayWait =
        usesRenewals && unlogged < MAX_UNLOGGED && now - loggedNanos < RENEWAL_WAIT.toNanos();
    if ((unlogged > 0 && !mayWait) || !released.isEmpty()) {
      updates.send(MountUpdate.newBuilder().setAcknowledged(position).addAllReleased(released));
      loggedNanos = cluster.nanoTime();
      if (released.size() == Orphans.MAX_RELEASED_AT_ONCE) {
        return true;
      }
      nextLogNanos = cluster.nanoTime() + LOG_INTERVAL.toNanos();
    }
    return false;
  }

  /**
   * Acknowledges changes of other mounts that had to wait when the running poll began, and says
   * which calls need not wait for the rest.
   */
  private void passOn(long position, PartlySeen partly) {
    long sent = Math.max(passedOn, follower.passedOn());
    boolean hasPartly = partly.getPosition() > position && !partly.equals(partlyPassedOn);
    if (hasPartly || (position > sent && follower.lastForeign() > sent)) {
      Acknowledgement.Builder request = Acknowledgement.newBuilder().setPosition(position);
      if (hasPartly) {
        request.setPartlySeen(partly);
        partlyPassedOn = partly;
      }
      var _ =
          cluster.call(
              MountSessionsGrpc.getAcknowledgeMethod(),
              request.setSessionId(cluster.sessionId()).build());
      passedOn = position;
    }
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
