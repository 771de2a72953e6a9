package dev.trivet.files.queue;

import static com.google.common.base.Preconditions.checkState;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The commands of a queue that are in flight together. The thread that needs a commit sends its
 * command itself, even if earlier ones have no response yet. The queue's thread completes them in
 * order.
 *
 * <p>Only simple commands go this way: they name no extent and are no checkpoint. For any other,
 * and after a rejection, the queue's thread closes the window and sends one command at a time.
 *
 * <p>Invariant: while the window is open, it has exactly the entries that were taken from the queue
 * and are not finished. Thread-safe.
 */
final class CommandWindow {
  /** Further entries wait, and then share a command. The cluster stores four outcomes. */
  private static final int MAX_COMMANDS = 3;

  /**
   * @param results waits for the response; null if all its entries were cancelled
   */
  record Sent(MergedEntries command, @Nullable Supplier<List<OperationResult>> results) {}

  private final ChangeQueue queue;
  private final CommitTarget target;
  private final @Nullable Checkpoints checkpoints;
  private final ReentrantLock lock = LockOrder.newLock(LockRank.COMMANDS);

  @GuardedBy("lock") private final Deque<Sent> inFlight = new ArrayDeque<>();

  @GuardedBy("lock") private boolean isOpen = true;

  CommandWindow(ChangeQueue queue, CommitTarget target, @Nullable Checkpoints checkpoints) {
    this.queue = queue;
    this.target = target;
    this.checkpoints = checkpoints;
  }

  /** Sends the entries for which a caller waits, if they can go this way. Does not block. */
  void sendUrgent() {
    lock.lock();
    try {
      if (!isOpen || inFlight.size() == MAX_COMMANDS || !target.canBeginCommit()) {
        return;
      }
      if (checkpoints != null && !checkpoints.isIdleFrom(queue.committedSequence() + 1)) {
        return;
      }
      List<QueuedChange> entries = queue.pollUrgent(this::isSimple);
      if (!entries.isEmpty()) {
        MergedEntries command = new MergedEntries(entries);
        List<Operation> operations = command.operations();
        boolean follows = inFlight.stream().anyMatch(sent -> sent.results() != null);
        inFlight.add(
            new Sent(
                command, operations.isEmpty() ? null : target.beginCommit(operations, follows)));
      }
    } finally {
      lock.unlock();
    }
  }

  private boolean isSimple(List<QueuedChange> entries) {
    long bytes = 0;
    for (QueuedChange entry : entries) {
      if (entry.payload != null && entry.inlineBytes() == 0) {
        return false;
      }
      bytes += entry.inlineBytes() + entry.xattrBytes();
    }
    return bytes <= Payload.INLINE_BYTES;
  }

  /** The oldest command in flight. If there is none, this closes the window and returns null. */
  @Nullable Sent oldestOrClose() {
    lock.lock();
    try {
      isOpen = !inFlight.isEmpty();
      return inFlight.peek();
    } finally {
      lock.unlock();
    }
  }

  /** The oldest command has been committed. */
  void removeOldest() {
    lock.lock();
    try {
      inFlight.remove();
    } finally {
      lock.unlock();
    }
  }

  /** The oldest command was rejected. Closes the window, and returns the later ones' entries. */
  List<QueuedChange> closeAfterRejection() {
    lock.lock();
    try {
      isOpen = false;
      List<QueuedChange> later =
          inFlight.stream().skip(1).flatMap(sent -> sent.command().entries().stream()).toList();
      inFlight.clear();
      return later;
    } finally {
      lock.unlock();
    }
  }

  /** All entries that were taken are finished. */
  void reopen() {
    lock.lock();
    try {
      checkState(inFlight.isEmpty(), "commands were sent through a closed window");
      isOpen = true;
    } finally {
      lock.unlock();
    }
  }
}
