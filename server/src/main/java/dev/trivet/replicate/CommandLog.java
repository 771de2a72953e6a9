package dev.trivet.replicate;

import dev.trivet.proto.log.Command;
import java.util.concurrent.CompletableFuture;

/**
 * The replicated log as the upper layers see it. No method blocks, so all may be called from any
 * thread, including event loops.
 *
 * <p>Futures fail only with {@link dev.trivet.errors.TrivetException}. {@code NOT_LEADER}, {@code
 * NO_LEADER}, {@code TOO_MANY_REQUESTS} and {@code STOPPING} mean that the command was not
 * appended; {@code OUTCOME_UNKNOWN} and {@code DEADLINE_EXCEEDED} mean that it may have been, or
 * may yet be, applied. A rejection by the state machine is an outcome, not a failure.
 *
 * <p>Callbacks run on the apply thread or an event loop: they must be short, or pass their work to
 * another thread.
 */
public interface CommandLog {
  /**
   * Replicates a command, forwarding it to the leader if necessary. Completes when the leader has
   * applied it.
   */
  CompletableFuture<Committed> propose(Command command);

  /**
   * Completes with an index once this node has applied it. A read that starts afterwards sees every
   * write that was acknowledged before this call.
   */
  CompletableFuture<Long> readBarrier();

  /**
   * Confirms that this node was the leader after the call began, and has applied everything
   * acknowledged before it. Otherwise fails with {@code NOT_LEADER} or {@code NO_LEADER}.
   */
  CompletableFuture<Long> confirmLeadership();

  /**
   * The leader as currently known to this node. It may be stale: use it only for routing and
   * display.
   */
  Leadership leadership();

  /** The highest index that this node knows to be committed; it may not be applied yet. */
  long committedIndex();

  /** The highest index that this node has applied, Raft's own entries included. */
  long appliedIndex();

  /** The disk space that this node lacks to receive the leader's snapshot; normally 0. */
  default long snapshotShortfallBytes() {
    return 0;
  }
}
