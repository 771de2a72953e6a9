package dev.trivet.mount;

import dev.trivet.errors.Errno;
import dev.trivet.mount.cache.Inode;
import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.journal.Journal;
import dev.trivet.mount.journal.JournalEntry;
import dev.trivet.mount.journal.Payload;
import dev.trivet.mount.journal.SyncCounts;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.log.Durability;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Joins the cache and the journal. A change is checked against the cache, applied to it and
 * appended to the journal in one step under the cache's lock, so both have the same order.
 *
 * <p>The volume's durability decides only whether the caller then waits for the commit.
 */
final class Changes {
  private static final int JOURNAL_FEATURE_LEVEL = 2;
  private static final int MAX_UNWAITED_XATTR_BYTES = 1024;

  private final MetadataCache cache;
  private final Journal journal;
  private final Clock clock;
  private final IntSupplier featureLevel;
  private final SyncCounts syncs;
  private volatile boolean isWriteBehind;

  Changes(
      MetadataCache cache,
      Journal journal,
      Clock clock,
      IntSupplier featureLevel,
      SyncCounts syncs) {
    this.cache = cache;
    this.journal = journal;
    this.clock = clock;
    this.featureLevel = featureLevel;
    this.syncs = syncs;
  }

  void setDurability(Durability durability) {
    isWriteBehind = durability == Durability.DURABILITY_FSYNC;
  }

  /** The cluster's feature level, or a lower one. */
  int featureLevel() {
    return featureLevel.getAsInt();
  }

  /** Whether the cluster accepts inode numbers and times from the mount. */
  boolean isExtended() {
    return isWriteBehind || featureLevel.getAsInt() >= JOURNAL_FEATURE_LEVEL;
  }

  /** Fails with EOPNOTSUPP below feature level 2. */
  void requireExtended() {
    if (!isExtended()) {
      throw new ErrnoException(Errno.EOPNOTSUPP);
    }
  }

  /** The time for a change, in nanoseconds since the epoch. */
  long now() {
    Instant now = clock.instant();
    return now.getEpochSecond() * 1_000_000_000L + now.getNano();
  }

  /**
   * Makes a change that needs no decision from the cluster. The body runs as in {@link
   * MetadataCache#run}; it must reject everything that the cluster would, update the cache, and
   * call {@link #record}.
   */
  <T extends @Nullable Object> T accept(Supplier<T> body) {
    journal.awaitRoom();
    T result = cache.run(body);
    Futures.join(whenDue(journal.lastSequence()));
    return result;
  }

  /** Completes when a call other than fsync may return, given its last journal entry. */
  CompletableFuture<Void> whenDue(long sequence) {
    return journal.whenCommitted(isWriteBehind ? 0 : sequence);
  }

  /** Appends an accepted operation, under the cache's lock; returns its sequence number. */
  long record(Operation.Builder operation, long timeNanos, Inode... changed) {
    List<Operation> operations = List.of(accepted(operation, timeNanos));
    return record(operations, null, JournalEntry.Listener.NONE, changed);
  }

  /** As the other, for operations from {@link #accepted}. */
  long record(
      List<Operation> operations,
      @Nullable Payload payload,
      JournalEntry.Listener listener,
      Inode... changed) {
    long sequence = journal.append(operations, payload, listener);
    for (Inode inode : changed) {
      cache.changed(inode, sequence);
    }
    return sequence;
  }

  Operation accepted(Operation.Builder operation, long timeNanos) {
    return (isExtended() ? operation.setTimeNanos(timeNanos).setIsAdmitted(true) : operation)
        .build();
  }

  /**
   * Makes a change that the cluster decides, after all earlier ones, and waits for it. Must be
   * called without the cache's lock. The inodes involved must be pinned.
   *
   * @param listener updates the cache if the change is made; runs under the cache's lock
   * @throws dev.trivet.errors.TrivetException the rejection, which has no other effect
   */
  OperationResult propose(
      Operation.Builder operation, @Nullable Payload payload, JournalEntry.Listener listener) {
    if (isExtended()) {
      operation.setTimeNanos(now());
    }
    return Futures.join(
        journal.propose(
            List.of(operation.build()),
            payload,
            (sequence, result) -> {
              synchronized (cache) {
                listener.committed(sequence, result);
              }
            }));
  }

  /** Waits until the journal is committed up to an entry. */
  void awaitCommit(long sequence) {
    Futures.join(journal.whenCommitted(sequence));
  }

  /** As {@link Journal#awaitDurable}. */
  void awaitDurable(long sequence) {
    if (sequence > journal.committedSequence()) {
      syncs.add(journal.awaitDurable(sequence));
    }
  }

  /** Waits until all that is in the journal now is durable. */
  void syncJournal() {
    awaitDurable(journal.lastSequence());
  }

  /** As {@link #drain}, but does not force a checkpoint, which follows within a second anyway. */
  void drainUnlessReplicating() {
    if (!journal.isReplicating()) {
      drain();
    }
  }

  /** Waits until all that is in the journal now is committed. */
  void drain() {
    awaitCommit(journal.lastSequence());
  }

  /**
   * Waits for a change that carried this many bytes of extended attributes, if they are many: the
   * limits of the journal's memory and of the room in the quota count entries, not their sizes.
   */
  void drainIfLarge(int xattrBytes) {
    if (xattrBytes > MAX_UNWAITED_XATTR_BYTES) {
      drain();
    }
  }

  /** Backpressure for callers that do not use {@link #accept}. */
  void awaitRoom() {
    journal.awaitRoom();
  }

  long uncommittedEntries() {
    long committed = journal.committedSequence();
    return journal.lastSequence() - committed;
  }
}
