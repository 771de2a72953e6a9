package dev.trivet.files.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.holders.HolderNetwork;
import dev.trivet.files.memory.Budget;
import dev.trivet.files.threads.Threads;
import dev.trivet.proto.journal.JournalAppend;
import dev.trivet.proto.journal.JournalRecord;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Makes entries durable by sending them straight to the journal's holders. The thread that calls
 * fsync uses the sockets itself. Threads that arrive meanwhile wait, and one of them then sends the
 * entries of all (group commit).
 *
 * <p>This is only a faster way: whenever it fails, the caller commits through Raft. A journal is
 * wanted only while fsyncs are frequent, because it takes a thread and disk space on every node.
 * Thread-safe.
 */
final class JournalReplicator {
  /** A journal is wanted after this many fsyncs in a row, each within the gap of the last. */
  private static final int FREQUENT_SYNCS = 8;

  private static final long FREQUENT_GAP_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long an fsync waits for a holder before it turns to Raft. */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * One for each mount of the process that may have connections, whose buffers are outside the
   * heap.
   */
  private static final Semaphore MOUNTS = new Semaphore(Budget.heapPart(8 << 20, 64));

  private static final Duration MAINTENANCE_INTERVAL = Duration.ofSeconds(1);

  /** The entries from {@code after + 1} to {@code last}, encoded. */
  private record Append(long after, long last, ByteBuffer bytes) {}

  private final LongFunction<List<QueuedChange>> entriesAfter;
  private final HolderNetwork network;
  private final HolderLinks links;
  private volatile JournalRecord journal = JournalRecord.getDefaultInstance();
  private volatile boolean isWanted;
  private volatile boolean isWorking;

  @GuardedBy("this") private int syncCount;

  @GuardedBy("this") private long lastSyncNanos = System.nanoTime();

  @GuardedBy("this") private long durable;

  @GuardedBy("this") private boolean isSending;

  @GuardedBy("this") private boolean isClosed;

  @GuardedBy("this") private HolderNetwork.@Nullable Waiter waiter;

  /** Confined to the thread that is sending. */
  private AppendQuorum quorum = new AppendQuorum(journal);

  /**
   * @param entriesAfter the uncommitted entries that follow one directly
   */
  JournalReplicator(HolderNetwork network, LongFunction<List<QueuedChange>> entriesAfter) {
    this.network = network;
    this.links = new HolderLinks(network);
    this.entriesAfter = entriesAfter;
  }

  boolean isWanted() {
    return isWanted;
  }

  /** Whether the last fsync was recent and needed no commit. */
  boolean isWorking() {
    return isWorking && isWanted;
  }

  /** Takes the journal's row from the response to a checkpoint. */
  synchronized void update(JournalRecord reported) {
    boolean isNew = reported.getEpoch() != journal.getEpoch();
    journal = reported;
    if (isNew && isWanted) {
      links.connect(reported);
    }
  }

  /** Returns whether the entries up to this one are durable now. */
  boolean sync(long sequence) {
    HolderNetwork.Waiter turn;
    synchronized (this) {
      countSync();
      try {
        while (isSending && durable < sequence) {
          wait();
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        return false;
      }
      turn = waiter;
      if (durable >= sequence || turn == null) {
        return durable >= sequence;
      }
      isSending = true;
    }
    boolean isDurable = false;
    try {
      isDurable = replicate(sequence, turn);
      return isDurable;
    } catch (TrivetException _) {
      // The wait has failed.
      return false;
    } finally {
      synchronized (this) {
        isWorking = isDurable;
        durable = Math.max(durable, quorum.durable());
        isSending = false;
        notifyAll();
      }
    }
  }

  private boolean replicate(long sequence, HolderNetwork.Waiter turn) {
    List<HolderNetwork.Connection> busy = new ArrayList<>();
    while (true) {
      JournalRecord current = journal;
      if (current.getApplied() >= sequence || current.getState() != JournalRecord.State.OPEN) {
        return current.getApplied() >= sequence;
      }
      if (quorum.epoch() != current.getEpoch()) {
        quorum = new AppendQuorum(current);
      }
      long now = System.nanoTime();
      for (long holder : quorum.holders()) {
        HolderLink link = links.to(holder);
        if (link != null) {
          link.poll(quorum, now);
        }
      }
      if (quorum.durable() >= sequence) {
        return true;
      }
      busy.clear();
      if (send(current, sequence, now, busy) >= quorum.majority()) {
        turn.await(busy, SLOW_NANOS / 4);
      } else if (journal.getApplied() == current.getApplied()) {
        return false;
      }
    }
  }

  /**
   * Sends to each idle holder that lacks an entry.
   *
   * @param busy gets the connections with an append in flight
   * @return how many holders have the entry or can be expected to get it
   */
  private int send(
      JournalRecord current, long sequence, long nowNanos, List<HolderNetwork.Connection> busy) {
    int expected = 0;
    Append append = null;
    for (long holder : quorum.holders()) {
      HolderLink link = links.to(holder);
      long after = quorum.position(holder, current.getApplied());
      if (after >= sequence) {
        expected++;
      } else if (link != null) {
        if (link.canSend(quorum, nowNanos)) {
          append =
              append != null && append.after() == after ? append : encode(current, after, sequence);
          if (append == null) {
            return 0;
          }
          link.send(quorum, append.bytes(), append.last(), nowNanos);
        }
        if (link.isBusy()) {
          busy.add(link.connection);
          expected += link.isSlowerThan(SLOW_NANOS, nowNanos) ? 0 : 1;
        }
      }
    }
    return expected;
  }

  /** Null if an entry up to the needed one can only be committed through Raft. */
  private @Nullable Append encode(JournalRecord current, long after, long needed) {
    List<QueuedChange> entries = Appends.replicable(current, entriesAfter.apply(after));
    if (after + entries.size() < needed) {
      return null;
    }
    JournalAppend append = Appends.of(current, after, entries);
    return new Append(
        after, after + append.getEntriesCount(), ByteBuffer.wrap(append.toByteArray()));
  }

  @GuardedBy("this") private void countSync() {
    long now = System.nanoTime();
    syncCount =
        now - lastSyncNanos > FREQUENT_GAP_NANOS ? 1 : Math.min(syncCount + 1, FREQUENT_SYNCS);
    lastSyncNanos = now;
    if (syncCount == FREQUENT_SYNCS && !isWanted && !isClosed && MOUNTS.tryAcquire()) {
      try {
        waiter = network.newWaiter();
      } catch (TrivetException _) {
        // The process has no descriptor left, which must not fail an fsync.
        MOUNTS.release();
        return;
      }
      isWanted = true;
      links.connect(journal);
      Threads.start("journal-links", this::maintainWhileWanted);
    }
  }

  private void maintainWhileWanted() {
    try {
      do {
        Thread.sleep(MAINTENANCE_INTERVAL);
      } while (maintain());
    } catch (InterruptedException _) {
      close();
    }
  }

  /** Returns whether a journal is still wanted. */
  private synchronized boolean maintain() {
    if (isClosed || (!isSending && System.nanoTime() - lastSyncNanos > IDLE_NANOS)) {
      disconnect();
    } else {
      links.connect(journal);
    }
    return isWanted;
  }

  @GuardedBy("this") private void disconnect() {
    isWanted = false;
    isWorking = false;
    links.closeAll();
    if (waiter != null) {
      MOUNTS.release();
      waiter.close();
      waiter = null;
    }
  }

  synchronized void close() {
    isClosed = true;
    disconnect();
  }
}
