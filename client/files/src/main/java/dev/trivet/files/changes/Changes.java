package dev.trivet.files.changes;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Iterables;
import com.google.common.collect.Range;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.queue.ChangeQueue;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.queue.Payload;
import dev.trivet.files.queue.QueuedChange;
import dev.trivet.files.queue.SyncCounts;
import dev.trivet.posix.DelegationRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.ReturnInodes;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.OwnChange;
import dev.trivet.proto.sharing.ReadSharedRequest;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Joins the cache and the queue. An accepted change is checked against the cache, applied to it and
 * appended to the queue in one step under the cache's lock, so both have the same order. The
 * volume's durability decides only whether the caller then waits for the commit.
 *
 * <p>A proposal is appended under the same lock, and reaches the cache through the feed. It may use
 * owned inodes too. No change of those is accepted until it is decided.
 */
public final class Changes {
  private static final int MAX_UNWAITED_XATTR_BYTES = 1024;
  private static final Duration QUOTA_RETRY = Duration.ofMillis(200);

  private final MetadataCache cache;
  private final ChangeQueue queue;
  private final Clock clock;
  private final StoredFiles store;
  private final Ownership ownership;
  private final Orphans orphans;
  private final ReplacedNames replacedNames;
  private final SyncCounts syncs;
  private volatile boolean isWriteBehind;

  /** The last accepted entry that programs have seen. Written under the cache's lock. */
  private volatile long lastAccepted;

  /** The last entry that an fsync has made durable. It may not be committed yet. */
  private final AtomicLong lastSynced = new AtomicLong();

  public Changes(
      MetadataCache cache, ChangeQueue queue, Clock clock, StoredFiles store, SyncCounts syncs) {
    this.cache = cache;
    this.queue = queue;
    this.clock = clock;
    this.store = store;
    this.ownership = store.ownership();
    this.orphans = new Orphans(store.cluster()::nanoTime);
    this.replacedNames = new ReplacedNames(store.cluster()::nanoTime);
    this.syncs = syncs;
  }

  public StoredFiles store() {
    return store;
  }

  public Ownership ownership() {
    return ownership;
  }

  public Orphans orphans() {
    return orphans;
  }

  public ReplacedNames replacedNames() {
    return replacedNames;
  }

  /** The mount's last known status; empty on an exclusive volume. */
  public MountStatus status() {
    return store.follower().status();
  }

  public void setDurability(Durability durability) {
    isWriteBehind = durability == Durability.DURABILITY_FSYNC;
  }

  /** The cluster's feature level, or a lower one. */
  public int featureLevel() {
    return store.cluster().featureLevel();
  }

  /** The time for a change, in nanoseconds since the epoch. */
  public long now() {
    Instant now = clock.instant();
    return now.getEpochSecond() * 1_000_000_000L + now.getNano();
  }

  /** As {@link #decide}, and waits until the other mounts have seen the change. */
  public OperationResult make(Supplier<Decision> body) {
    Decision decision = decide(body);
    if (decision.isProposed()) {
      awaitSeen(decision.used());
    }
    return decision.result();
  }

  /**
   * Makes a change. The body runs as in {@link MetadataCache#run}, and asks {@link #mayAccept}. If
   * so, it must reject everything that the cluster would, update the cache, and call {@link
   * #record}. If not, it calls {@link #propose}.
   *
   * @throws TrivetException a rejection, whose reason the cache then shows
   */
  public Decision decide(Supplier<Decision> body) {
    Long firstRejectedNanos = null;
    while (true) {
      queue.awaitRoom();
      Decision decision = cache.run(body);
      if (!decision.isProposed()) {
        await(whenDue(queue.lastSequence()));
        return decision;
      }
      queue.sendUrgent();
      try {
        decision.result();
      } catch (TrivetException rejection) {
        if (firstRejectedNanos == null) {
          firstRejectedNanos = store.cluster().nanoTime();
        }
        awaitRetry(rejection, firstRejectedNanos);
        continue;
      }
      awaitCommit(decision.sequence());
      return decision;
    }
  }

  /**
   * Throws a rejection that is final. A recall is awaited here and never in the queue, where it
   * would hold up this mount's own returns.
   */
  private void awaitRetry(TrivetException rejection, long firstRejectedNanos) {
    if (rejection.code() == ErrorCode.INODE_DELEGATED) {
      store
          .follower()
          .read(ReadSharedRequest.newBuilder().setInode(DelegationRules.delegatedInode(rejection)));
      return;
    }
    if (rejection.code() == ErrorCode.SESSION_EXPIRED || ownership.ownsAll()) {
      throw rejection;
    }
    store.follower().catchUp();
    // A file that was just unlinked counts against the quota until all mounts release it.
    if (rejection.code() != ErrorCode.QUOTA_EXCEEDED
        || !orphans.isReleasingAt(firstRejectedNanos)) {
      throw rejection;
    }
    LockSupport.parkNanos(QUOTA_RETRY.toNanos());
  }

  /**
   * Waits until the other mounts have seen this one's committed proposals for some names and
   * inodes.
   *
   * @param used as from {@link UsedKeys}; none for all proposals
   */
  public void awaitSeen(List<Long> used) {
    store.follower().awaitSeenByOthers(store.lastPosition(), used);
  }

  /**
   * Whether the mount owns all these inodes, whose cached state is then current. Must be called
   * inside a run of the cache, before its first change.
   */
  public boolean mayAccept(Inode... inodes) {
    boolean ownsEach = true;
    for (Inode inode : inodes) {
      ownership.awaitUnpaused(inode.number());
      ownsEach &= ownership.owns(inode.number());
    }
    if (ownsEach) {
      for (Inode inode : inodes) {
        cache.requireSettled(inode);
        if (!ownership.ownsAll()) {
          ownership.used(inode.number());
        }
      }
    }
    return ownsEach;
  }

  /**
   * Like the other {@code mayAccept}. If {@code isPlain} is false, the mount must own the entire
   * volume.
   */
  public boolean mayAccept(boolean isPlain, Inode... inodes) {
    return mayAccept(inodes) && (isPlain || ownership.ownsAll());
  }

  /**
   * As {@link #mayAccept}, for the write-back of earlier calls, which cannot wait. Needs only the
   * cache's lock.
   */
  public boolean mayAcceptNow(Inode inode) {
    return ownership.owns(inode.number()) && cache.isSettled(inode);
  }

  /** Completes when a call other than fsync may return, given its last queue entry. */
  public CompletableFuture<Void> whenDue(long sequence) {
    return queue.whenCommitted(isWriteBehind ? 0 : sequence);
  }

  /** Appends an accepted operation, under the cache's lock; returns its sequence number. */
  public long record(Operation.Builder operation, long timeNanos, Inode... changed) {
    List<Operation> operations = List.of(accepted(operation, timeNanos));
    return record(operations, null, QueuedChange.Listener.NONE, changed);
  }

  /** Like the other {@code record}, for operations from {@link #accepted}. */
  public long record(
      List<Operation> operations,
      @Nullable Payload payload,
      QueuedChange.Listener listener,
      Inode... changed) {
    long sequence = queue.append(operations, payload, listener);
    if (!operations.getFirst().hasReturnInodes()) {
      lastAccepted = sequence;
    }
    for (Inode inode : changed) {
      checkState(ownership.owns(inode.number()), "inode %s is not owned", inode.number());
      cache.changed(inode, sequence);
    }
    return sequence;
  }

  public Operation accepted(Operation.Builder operation, long timeNanos) {
    operation.setIsDelegated(!ownership.ownsAll());
    return operation.setTimeNanos(timeNanos).setIsAdmitted(true).build();
  }

  /** Completes an operation for {@link #propose}. */
  public Operation proposed(Operation.Builder operation) {
    return operation.setTimeNanos(now()).build();
  }

  /** Like the other {@code propose}, for one operation of a mount that is not alone. */
  public Decision propose(Operation.Builder operation, Inode... used) {
    return propose(List.of(proposed(operation)), null, QueuedChange.Listener.NONE, used);
  }

  /**
   * Appends a change that the cluster decides, under the cache's lock.
   *
   * @param listener runs under that lock if the change is made. A mount that owns everything has no
   *     feed, so the listener must then update the cache
   * @param used the existing inodes that it may change
   */
  public Decision propose(
      List<Operation> operations,
      @Nullable Payload payload,
      QueuedChange.Listener listener,
      Inode... used) {
    checkState(Thread.holdsLock(cache), "a proposal is appended without the cache's lock");
    CompletableFuture<OperationResult> outcome =
        queue.propose(
            operations,
            payload,
            (sequence, result) -> {
              synchronized (cache) {
                adopt(operations.getFirst(), sequence, result, used);
                listener.committed(sequence, result);
              }
            });
    long sequence = queue.lastSequence();
    if (!ownership.ownsAll()) {
      for (Inode inode : used) {
        cache.proposed(inode, sequence);
      }
    }
    return new Decision(sequence, outcome, UsedKeys.of(operations.getFirst(), used));
  }

  /** Takes over what a committed proposal has changed and gained. */
  private void adopt(Operation operation, long sequence, OperationResult result, Inode[] used) {
    OwnChange own = store.lastChange();
    long position = own.getChange().getPosition();
    for (Attributes stored : own.getAttributesList()) {
      if (operation.hasMakeNode() && stored.getInode() == result.getAttributes().getInode()) {
        cache.created(stored, position);
      }
      for (Inode inode : used) {
        if (inode.number() == stored.getInode()) {
          cache.decided(stored, position, sequence);
        }
      }
    }
    if (!operation.hasOfferInodes()) {
      result.getInodesList().forEach(ownership::add);
    }
  }

  /**
   * Gives up delegations. All their accepted writes must be in the queue, and their locks on the
   * cluster.
   */
  public void returnInodes(Collection<Range<Long>> inodes) {
    synchronized (cache) {
      for (List<Range<Long>> part :
          Iterables.partition(ownership.remove(inodes), DelegationRules.MAX_AT_ONCE)) {
        ReturnInodes.Builder returned = ReturnInodes.newBuilder();
        for (Range<Long> range : part) {

          returned.addRangesBuilder().setStart(range.lowerEndpoint()).setEnd(range.upperEndpoint());
        }
        record(Operation.newBuilder().setReturnInodes(returned), now());
      }
    }
  }

  /** Waits until the queue is committed up to an entry. */
  public void awaitCommit(long sequence) {
    await(queue.whenCommitted(sequence));
  }

  private void await(CompletableFuture<Void> commit) {
    sendFor(commit);
    Futures.join(commit);
  }

  /** Sends the command that a future waits for from this thread, if it can. Needs no lock. */
  public void sendFor(CompletableFuture<?> commit) {
    if (!commit.isDone()) {
      queue.sendUrgent();
    }
  }

  /** As {@link ChangeQueue#awaitDurable}. */
  public void awaitDurable(long sequence) {
    if (sequence > queue.committedSequence()) {
      syncs.add(queue.awaitDurable(sequence));
      lastSynced.accumulateAndGet(sequence, Math::max);
    }
  }

  /** Waits until all that is in the queue now is durable. */
  public void syncQueue() {
    awaitDurable(queue.lastSequence());
  }

  /** As {@link #drain}, but does not force a checkpoint, which follows within a second anyway. */
  public void drainUnlessReplicating() {
    if (!queue.isReplicating()) {
      drain();
    }
  }

  /** Waits until all that is in the queue now is committed. */
  public void drain() {
    awaitCommit(queue.lastSequence());
  }

  /**
   * Waits for a change that carried this many bytes of extended attributes, if they are many: the
   * limits of the queue's memory and of the room in the quota count entries, not their sizes.
   */
  public void drainIfLarge(int xattrBytes) {
    if (xattrBytes > MAX_UNWAITED_XATTR_BYTES) {
      drain();
    }
  }

  /** Backpressure for callers that do not use {@link #decide}. */
  public void awaitRoom() {
    queue.awaitRoom();
  }

  /** Whether all accepted changes are committed. Losing a grant or a return harms no program. */
  public boolean isCommitted() {
    return lastAccepted <= queue.committedSequence();
  }

  /** Whether the accepted changes up to an entry would survive the end of the session. */
  public boolean isDurable(long sequence) {
    return Math.min(sequence, lastAccepted)
        <= Math.max(lastSynced.get(), queue.committedSequence());
  }

  public long uncommittedEntries() {
    long committed = queue.committedSequence();
    return queue.lastSequence() - committed;
  }
}
