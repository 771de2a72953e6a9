package dev.trivet.files.changes;

import dev.trivet.files.queue.Futures;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.OperationResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The outcome of a change, which is known at once if the mount has accepted it.
 *
 * @param sequence the queue entry of a proposal; 0 for an accepted change
 * @param outcome the result of the first operation, or the cluster's rejection
 * @param used the keys of a proposal's names and inodes, for {@link Changes#awaitSeen}
 */
public record Decision(long sequence, CompletableFuture<OperationResult> outcome, List<Long> used) {
  /** An accepted change without a result. */
  public static final Decision ACCEPTED = accepted(Attributes.getDefaultInstance());

  public static Decision accepted(Attributes attributes) {
    return new Decision(
        0,
        CompletableFuture.completedFuture(
            OperationResult.newBuilder().setAttributes(attributes).build()),
        List.of());
  }

  public boolean isProposed() {
    return sequence != 0;
  }

  /** Waits for the outcome. */
  public OperationResult result() {
    return Futures.join(outcome);
  }
}
