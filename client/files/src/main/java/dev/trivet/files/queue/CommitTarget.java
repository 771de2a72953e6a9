package dev.trivet.files.queue;

import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;

/**
 * The cluster, as the queue needs it. Methods block during an outage and throw {@link
 * dev.trivet.errors.TrivetException}.
 */
public interface CommitTarget {
  /**
   * Applies operations atomically and exactly once. Called by one thread at a time.
   *
   * @param uploadBeganMillis the earliest of the extents that they refer to; 0 if there is none
   * @return a result for each operation
   */
  List<OperationResult> commit(List<Operation> operations, long uploadBeganMillis);

  /** Whether {@link #beginCommit} may be called. Does not block. */
  default boolean canBeginCommit() {
    return false;
  }

  /**
   * Sends operations that name no extent, without blocking. The result completes the commit as
   * {@link #commit} does. Commits are completed in order; after a rejection, those that follow it
   * are never applied.
   *
   * @param follows whether the previous commit is not completed yet
   */
  default Supplier<List<OperationResult>> beginCommit(List<Operation> operations, boolean follows) {
    return () -> commit(operations, 0);
  }

  /** Stores bytes as one extent. Thread-safe. */
  WriteExtentResponse upload(List<ByteBuffer> content);

  /** Ends the session, because changes that programs have seen can never be committed. */
  void fence(RuntimeException cause);
}
