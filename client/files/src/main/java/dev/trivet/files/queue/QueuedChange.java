package dev.trivet.files.queue;

import com.google.protobuf.ByteString;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.journal.JournalOperations;
import dev.trivet.proto.journal.JournalRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Operations that are committed together.
 *
 * <p>An entry is either <em>accepted</em> or <em>tentative</em>. An accepted entry is already
 * visible to programs, so it must be committed. A tentative entry has a caller that waits for the
 * cluster's decision, and may be rejected without harm.
 */
public final class QueuedChange {
  /** Called by the queue's thread, in order, before the entry counts as committed. */
  @FunctionalInterface
  public interface Listener {
    Listener NONE = (_, _) -> {};

    /**
     * Gets the result of the first operation. Its attributes may include later accepted entries.
     * After a replay, only writes and truncations have any. Must not block.
     */
    void committed(long sequence, OperationResult result);
  }

  final List<Operation> operations;
  final @Nullable Payload payload;
  final Listener listener;

  /** Null for an accepted entry. If it is done before the entry is sent, the entry is skipped. */
  final @Nullable CompletableFuture<OperationResult> decision;

  /** What holders get, so that all have the same entry even if the payload is uploaded again. */
  private final @Nullable Payload original;

  // Set when the entry is appended.
  long sequence;
  long appendedNanos;

  QueuedChange(
      List<Operation> operations,
      @Nullable Payload payload,
      Listener listener,
      @Nullable CompletableFuture<OperationResult> decision) {
    this.operations = List.copyOf(operations);
    this.payload = payload;
    this.original = payload == null ? null : payload.snapshot();
    this.listener = listener;
    this.decision = decision;
  }

  boolean isDelegated() {
    return operations.getFirst().getIsDelegated();
  }

  boolean isCancelled() {
    return decision != null && decision.isDone();
  }

  /** The size of a payload that is small enough to be sent inline; otherwise 0. */
  long smallBytes() {
    return payload != null && payload.fitsInline() ? payload.sizeBytes() : 0;
  }

  long inlineBytes() {
    return payload == null ? 0 : payload.inlineBytes();
  }

  /** About the size of the extended attributes that the operations carry. */
  long xattrBytes() {
    long bytes = 0;
    for (Operation operation : operations) {
      if (operation.hasSetXattr() || operation.getMakeNode().getXattrsCount() > 0) {
        bytes += operation.getSerializedSize();
      }
    }
    return bytes;
  }

  int rangeCount() {
    return payload == null ? 0 : payload.rangeCount();
  }

  /** Whether the holders of a journal may store it. */
  boolean isReplicable(JournalRecord journal) {
    return !needsCommit() && (original == null || original.meetsTermsOf(journal));
  }

  /** Whether its commit may be put off: no caller needs a decision, and it holds little memory. */
  boolean mayAwaitCheckpoint() {
    return !needsCommit() && (payload == null || payload.inlineBytes() > 0);
  }

  /**
   * A return is never replayed, so that a mount still owns the files that it reloads after a
   * replay.
   */
  private boolean needsCommit() {
    return decision != null || operations.getFirst().hasReturnInodes();
  }

  /** The first operation, if that is a write. */
  Write write() {
    return operations.getFirst().getWrite();
  }

  /** The operations, with a payload's slices and at least this minimum size in the first. */
  List<Operation> operationsWith(@Nullable Payload data, long minimumSize) {
    if (data == null) {
      return operations;
    }
    Write completed =
        write().toBuilder()
            .addAllSlices(data.slices())
            .setMinimumSizeBytes(Math.max(minimumSize, write().getMinimumSizeBytes()))
            .build();
    List<Operation> all = new ArrayList<>(operations);
    all.set(0, operations.getFirst().toBuilder().setWrite(completed).build());
    return all;
  }

  /** As holders store it. */
  ByteString encode() {
    return JournalOperations.newBuilder()
        .addAllOperations(operationsWith(original, 0))
        .build()
        .toByteString();
  }

  void committed(OperationResult result) {
    assert LockOrder.mayTake(LockRank.CACHE);
    listener.committed(sequence, result);
    if (decision != null) {
      decision.complete(result);
    }
  }
}
