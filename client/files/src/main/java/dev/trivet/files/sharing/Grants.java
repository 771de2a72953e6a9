package dev.trivet.files.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Decision;
import dev.trivet.files.session.Cluster;
import dev.trivet.proto.files.ClaimInodes;
import dev.trivet.proto.files.OfferInodes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.VolumeChange;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks to own the existing inodes that only this mount changes. No call waits for that.
 *
 * <p>A grant has two steps. The <em>offer</em> enters the feed, and every other mount drops the
 * inodes or declines them. When all have acknowledged it, the <em>claim</em> takes those that no
 * other mount has used since. So a file that is open never belongs to another mount. Thread-safe.
 */
final class Grants {
  private static final Logger LOG = LoggerFactory.getLogger(Grants.class);

  /** An inode that another mount has needed is not asked for during this time. */
  private static final Duration CONTENDED = Duration.ofSeconds(30);

  /** A streak of changes ends after a longer gap. */
  private static final Duration STREAK_GAP = Duration.ofSeconds(2);

  /** Replacing a file takes two changes, of it or its directory, and is not worth a grant. */
  private static final int CHANGES_TO_REQUEST = 3;

  /** After this many removals in a row, the rest of the directory's tree is likely to follow. */
  private static final int REMOVALS_TO_REQUEST = 3;

  private static final int MAX_STREAKS = 256;
  private static final Duration IDLE = Duration.ofSeconds(1);

  private record Streak(int changes, int removals, long lastNanos) {}

  private final Cluster cluster;
  private final Changes changes;
  private final RecentInodes contended;
  private final Semaphore wakeUps = new Semaphore(0);

  /** By inode, oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Streak> streaks = new BoundedMap<>(MAX_STREAKS);

  @GuardedBy("this") private final Set<Long> wanted = new LinkedHashSet<>();

  /** A directory that is wanted with its descendants; 0 if none is. */
  @GuardedBy("this") private long wantedTree;

  private volatile long resumesNanos;
  private volatile boolean isReturnFailing;

  Grants(Changes changes) {
    this.cluster = changes.store().cluster();
    this.changes = changes;
    this.contended = new RecentInodes(cluster::nanoTime);
    this.resumesNanos = cluster.nanoTime();
  }

  /** Another mount has needed these inodes. */
  void contended(Collection<Long> inodes) {
    contended.addAll(inodes);
  }

  /** Appends no offer or claim for some time. */
  void suspend(Duration time) {
    resumesNanos = cluster.nanoTime() + time.toNanos();
  }

  /** While a return is failing, no offer or claim is appended. Needs the cache's lock. */
  void setReturnFailing(boolean isFailing) {
    isReturnFailing = isFailing;
  }

  /** Gets every change of the feed. */
  void observe(VolumeChange change) {
    if (!changes.status().getMayOwn()) {
      return;
    }
    Set<Long> changed = new HashSet<>(change.getInodesList());
    change.getOfferedList().forEach(changed::remove);
    if (!change.getIsOwn()) {
      contended(changed);
      return;
    }
    Map<Long, Boolean> hasOnlyRemovals = new HashMap<>();
    for (NameChange name : change.getNamesList()) {
      hasOnlyRemovals.merge(name.getParent(), name.getInode() == 0, Boolean::logicalAnd);
      changed.remove(name.getPreviousInode());
      changed.remove(name.getInode());
    }
    changed.forEach(inode -> count(inode, hasOnlyRemovals.getOrDefault(inode, false)));
  }

  private synchronized void count(long inode, boolean isRemoval) {
    if (contended.contains(inode, CONTENDED)) {
      return;
    }
    long now = cluster.nanoTime();
    Streak last = streaks.get(inode);
    if (last == null || now - last.lastNanos() > STREAK_GAP.toNanos()) {
      last = new Streak(0, 0, now);
    }
    Streak streak = new Streak(last.changes() + 1, isRemoval ? last.removals() + 1 : 0, now);
    streaks.putLast(inode, streak);
    if (streak.removals() >= REMOVALS_TO_REQUEST) {
      wantedTree = inode;
      wakeUps.release();
    } else if (streak.changes() >= CHANGES_TO_REQUEST
        && wanted.size() < MAX_STREAKS
        && wanted.add(inode)) {
      wakeUps.release();
    }
  }

  /** Waits briefly for inodes to be wanted, and asks for them. */
  void step() throws InterruptedException {
    if (!wakeUps.tryAcquire(IDLE.toNanos(), TimeUnit.NANOSECONDS)) {
      return;
    }
    wakeUps.drainPermits();
    OfferInodes offer = takeWanted();
    try {
      if (offer.getInodesCount() > 0 || offer.getSubtree() != 0) {
        sendRequest(offer);
      }
    } catch (TrivetException e) {
      LOG.debug("failed to ask for delegations", e);
    }
  }

  private synchronized OfferInodes takeWanted() {
    wanted.removeIf(
        inode -> changes.ownership().owns(inode) || contended.contains(inode, CONTENDED));
    OfferInodes offer =
        OfferInodes.newBuilder().addAllInodes(wanted).setSubtree(wantedTree).build();
    wanted.clear();
    wantedTree = 0;
    return offer;
  }

  private void sendRequest(OfferInodes offer) {
    // This waits until all other mounts have acknowledged the offer.
    List<Long> offered =
        changes.make(() -> propose(Operation.newBuilder().setOfferInodes(offer))).getInodesList();
    Set<Long> lost = new HashSet<>(offered);
    if (!offered.isEmpty()) {
      Operation.Builder claim =
          Operation.newBuilder().setClaimInodes(ClaimInodes.getDefaultInstance());
      changes.decide(() -> propose(claim)).result().getInodesList().forEach(lost::remove);
    }
    if (!lost.isEmpty() && offer.getSubtree() != 0) {
      lost.add(offer.getSubtree());
    }
    contended(lost);
    onResponse(offer);
  }

  /** The changes that were proposed during a request are no reason for another. */
  private synchronized void onResponse(OfferInodes offer) {
    for (long inode : offer.getInodesList()) {
      streaks.remove(inode);
      wanted.remove(inode);
    }
    streaks.remove(offer.getSubtree());
    if (wantedTree == offer.getSubtree()) {
      wantedTree = 0;
    }
  }

  private Decision propose(Operation.Builder request) {
    changes.ownership().awaitUnpaused(0);
    boolean mayRequest =
        changes.status().getMayOwn()
            && !changes.ownership().ownsAll()
            && !isReturnFailing
            && cluster.nanoTime() - resumesNanos >= 0;
    return mayRequest ? changes.propose(request) : Decision.ACCEPTED;
  }
}
