package dev.trivet.replicate.propose;

import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.Committed;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The commands of one entry that this node proposed, with the future of each. */
public final class PendingProposals {
  /** A queued command, with its enqueue time on the monotonic clock. */
  record Waiting(Command command, CompletableFuture<Committed> future, long queuedNanos) {}

  private final long stampedMillis;
  private final List<Waiting> waiting;

  /**
   * Whether Raft has begun to append it. While false, a failure means that nothing was or will be
   * applied.
   */
  private volatile boolean isReached;

  private volatile boolean hasResponded;

  PendingProposals(long stampedMillis, List<Waiting> waiting) {
    this.stampedMillis = stampedMillis;
    this.waiting = List.copyOf(waiting);
  }

  public long stampedMillis() {
    return stampedMillis;
  }

  int size() {
    return waiting.size();
  }

  public List<Command> commands() {
    List<Command> commands = new ArrayList<>(waiting.size());
    waiting.forEach(each -> commands.add(each.command()));
    return commands;
  }

  public void reach() {
    isReached = true;
  }

  boolean isReached() {
    return isReached;
  }

  public void complete(long index, List<Outcome> outcomes) {
    for (int i = 0; i < waiting.size(); i++) {
      waiting.get(i).future().complete(new Committed(index, outcomes.get(i)));
    }
    hasResponded = true;
  }

  /** Whether every command has its outcome. */
  boolean hasResponded() {
    return hasResponded;
  }

  /** Fails the commands that have not completed. */
  void fail(Throwable cause) {
    waiting.forEach(each -> each.future().completeExceptionally(cause));
  }
}
