package dev.trivet.files.feed;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.callers.Caller;
import dev.trivet.files.session.Cluster;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.posix.HeldKeys;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.PartlySeen;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import dev.trivet.proto.sharing.VolumeChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the volume's changes, in order, to everything that this mount caches.
 *
 * <p>The node sends changes unasked, or in response to a long poll. They also arrive with each
 * read, each grant of a lock and each of the mount's own changes. So a result never shows a later
 * state than the cache does. Thread-safe; its lock is taken before the cache's.
 */
public final class ChangeFollower {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeFollower.class);
  private static final Duration RETRY = Duration.ofMillis(200);

  /** How long the running poll gets to bring a change, before another request is sent for it. */
  private static final Duration POLL_WAIT = Duration.ofMillis(3);

  /** The same if the node sends the change unasked, which it has then done already. */
  private static final Duration PUSH_WAIT = Duration.ofMillis(100);

  /** Called under the follower's lock; must not block. */
  public interface Listener {
    /** Gets each change once, before it counts as applied. */
    void changed(VolumeChange change);

    /** Gets an inode's attributes at the position of the last applied change. */
    void refreshed(Attributes stored, long position);
  }

  private final Cluster cluster;
  private final ReentrantLock lock = LockOrder.newLock(LockRank.FOLLOWER);
  private final Condition hasChanges = lock.newCondition();

  // Written under the lock.
  private volatile long applied;
  private volatile long lastForeign;
  private volatile long seenByOthers;
  private volatile PartlySeen partlySeen = PartlySeen.getDefaultInstance();
  private volatile MountStatus status = MountStatus.getDefaultInstance();
  private volatile long logIndex;
  private volatile boolean wasDelegated;

  private volatile boolean isRelayed;
  private volatile boolean isPushed;

  private final AtomicLong lockEvents = new AtomicLong();
  private final AtomicLong leaseWaits = new AtomicLong();

  // Written by the thread that follows the feed.
  private volatile long lockTurns;

  private volatile long passedOn;

  private volatile @Nullable Listener listener;

  public ChangeFollower(Cluster cluster) {
    this.cluster = cluster;
  }

  /** Must precede the first request. */
  public void setListener(Listener listener) {
    this.listener = listener;
  }

  /** The position of the last applied change. */
  public long applied() {
    return applied;
  }

  public MountStatus status() {
    return status;
  }

  /** Whether the acknowledgements in this mount's polls reach all other mounts. */
  public boolean isRelayed() {
    return isRelayed;
  }

  /** Rises whenever a lock for which this mount waits may have become free. */
  public long lockEvents() {
    return lockEvents.get() + status.getUnlocks();
  }

  /** The highest position that a poll has acknowledged. */
  public long passedOn() {
    return passedOn;
  }

  /**
   * Polls until the session is over. Each poll acknowledges changes before it.
   *
   * @param acknowledgeable the position to acknowledge, given the applied one
   * @param onChanges called after each response
   */
  public void follow(LongUnaryOperator acknowledgeable, Runnable onChanges)
      throws InterruptedException {
    while (!cluster.isOver()) {
      try {
        FollowChangesRequest.Builder request = request().setKnown(status).setKnownIndex(logIndex);
        passedOn = acknowledgeable.applyAsLong(request.getAfter());
        ChangeFeed feed = fetch(request.setAcknowledged(passedOn).setKnownLockTurns(lockTurns));
        isRelayed = feed.getRelaysAcknowledgements();
        isPushed = feed.getIsPushed();
        apply(feed);
        // Each node has a counter of its own.
        lockEvents.addAndGet(feed.getLockTurns() == lockTurns ? 0 : 1);
        lockTurns = feed.getLockTurns();
        onChanges.run();
      } catch (TrivetException e) {
        isPushed = false;
        LOG.debug("failed to poll for changes", e);
        Thread.sleep(RETRY);
      }
    }
  }

  /** Returns as soon as there are changes, and after about a second otherwise. */
  public void poll() {
    poll(logIndex);
  }

  private void poll(long knownIndex) {
    apply(fetch(request().setKnown(status).setKnownIndex(knownIndex)));
  }

  /** Applies every change that was committed before this call. */
  public void catchUp() {
    applyFully(fetch(request()));
  }

  /** The mount's current status. Applies nothing. */
  public MountStatus fetchStatus() {
    return fetch(request().setAfter(Long.MAX_VALUE)).getStatus();
  }

  /** Applies the changes up to a position that is known to exist. */
  public void advanceTo(long position) {
    await(() -> applied >= position, POLL_WAIT);
    while (applied < position) {
      apply(fetch(request()));
    }
  }

  /**
   * Reads metadata, and applies the changes that lead up to it. Waits if another mount has to
   * return the inode, but no longer than the {@link Caller} does.
   */
  public ReadSharedResponse read(ReadSharedRequest.Builder request) {
    request.setSessionId(cluster.sessionId()).setAfter(applied);
    ReadSharedResponse response =
        Caller.await(() -> cluster.call(SharedMountsGrpc.getReadSharedMethod(), request.build()));
    applyFully(response.getFeed());
    if (wasDelegated) {
      // An owner's writes are not in the feed, and a late read-ahead may have followed its offer.
      List<Long> shown = new ArrayList<>(List.of(response.getAttributes().getInode()));
      response.getEntriesList().forEach(entry -> shown.add(entry.getAttributes().getInode()));
      cluster.changed(shown, response.getFeed().getLogIndex());
    }
    return response;
  }

  /** Applies a change of this mount, which was committed at a log index, and all before it. */
  public void applyOwn(VolumeChange change, long index) {
    long previous = change.getPosition() - 1;
    await(() -> applied >= previous, isPushed ? PUSH_WAIT : POLL_WAIT);
    while (applied < previous) {
      poll(index);
    }
    lock.lock();
    try {
      applyChange(change, index);
    } finally {
      lock.unlock();
    }
  }

  private FollowChangesRequest.Builder request() {
    return FollowChangesRequest.newBuilder()
        .setSessionId(cluster.sessionId())
        .setAfter(applied)
        .setWantsAttributes(true);
  }

  private ChangeFeed fetch(FollowChangesRequest.Builder request) {
    return cluster.call(SharedMountsGrpc.getFollowChangesMethod(), request.build());
  }

  private void applyFully(ChangeFeed feed) {
    apply(feed);
    advanceTo(feed.getPosition());
  }

  /** Applies a feed that begins at or before the applied position. */
  public void apply(ChangeFeed feed) {
    lock.lock();
    try {
      cluster.changed(List.of(), feed.getLogIndex());
      for (VolumeChange change : feed.getChangesList()) {
        applyChange(change, feed.getLogIndex());
      }
      if (feed.getChangesCount() == 0) {
        // A new mount skips the changes that were trimmed before it came.
        applied = Math.max(applied, feed.getPosition());
      }
      if (applied == feed.getPosition()) {
        feed.getAttributesList().forEach(each -> requireNonNull(listener).refreshed(each, applied));
      }
      if (feed.getLogIndex() >= logIndex) {
        logIndex = feed.getLogIndex();
        status = feed.getStatus();
        wasDelegated = wasDelegated || status.getIsDelegated();
      }
      seenByOthers = Math.max(seenByOthers, feed.getStatus().getSeenByOthers());
      if (feed.getStatus().getPartlySeen().getPosition() >= partlySeen.getPosition()) {
        partlySeen = feed.getStatus().getPartlySeen();
      }
      hasChanges.signalAll();
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock") private void applyChange(VolumeChange change, long index) {
    if (change.getPosition() <= applied) {
      return;
    }
    cluster.changed(change.getInodesList(), index);
    requireNonNull(listener).changed(change);
    if (!change.getIsOwn()) {
      lastForeign = change.getPosition();
    }
    applied = change.getPosition();
  }

  /**
   * Waits until no other mount can serve what a call's changes up to a position outdated, but no
   * longer than the {@link Caller} does.
   *
   * @param used the {@link HeldKeys} of the call's names and inodes. Without any, the call waits
   *     for all changes up to the position
   */
  public void awaitSeenByOthers(long position, List<Long> used) {
    if (seenByOthers < position) {
      var _ = Caller.await(() -> awaitAcknowledgements(position, used));
    }
  }

  private long awaitAcknowledgements(long position, List<Long> used) {
    awaitWhileOpen(() -> seenByOthers >= position || partlySeen.getPosition() >= position);
    if (!isSeen(position, used)) {
      leaseWaits.addAndGet(used.isEmpty() ? 0 : 1);
      awaitWhileOpen(() -> isSeen(position, used));
    }
    return position;
  }

  private void awaitWhileOpen(BooleanSupplier isDone) {
    while (!isDone.getAsBoolean()) {
      if (cluster.isOver()) {
        throw ErrorCode.SESSION_EXPIRED.exception();
      }
      await(isDone, RETRY);
    }
  }

  private boolean isSeen(long position, List<Long> used) {
    PartlySeen partly = partlySeen;
    return seenByOthers >= position
        || (partly.getPosition() >= position
            && !used.isEmpty()
            && partly.getHeldList().stream()
                .noneMatch(key -> key == HeldKeys.ALL || used.contains(key)));
  }

  /** How many calls have waited until a name had expired in the kernel of another mount. */
  public long leaseWaits() {
    return leaseWaits.get();
  }

  /** The position of the last applied change of another mount. */
  public long lastForeign() {
    return lastForeign;
  }

  /** Returns once the listener has got all of each change that it has begun to get. */
  @SuppressWarnings("LockNotBeforeTry") // Nothing runs under the lock.
  public void awaitListener() {
    lock.lock();
    lock.unlock();
  }

  /** Waits for a limited time until a condition holds, which is checked after each feed. */
  public void await(BooleanSupplier isDone, Duration limit) {
    if (isDone.getAsBoolean()) {
      return;
    }
    lock.lock();
    try {
      long left = limit.toNanos();
      while (left > 0 && !isDone.getAsBoolean()) {
        left = hasChanges.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted while waiting for other mounts", e);
    } finally {
      lock.unlock();
    }
  }
}
