package dev.trivet.replicate.propose;

import dev.trivet.peer.Member;
import io.grpc.Context;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Cancels RPCs to a former leader shortly after a leader change. Without this, a call to a dead
 * host would block its client until the deadline, although the cluster is serving again.
 * Thread-safe.
 */
public final class LeaderCallContexts {
  /** Gives a former leader that is still alive time to report the outcome of its commands. */
  private static final Executor SOON =
      CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS);

  private final Map<Long, Context.CancellableContext> tenures = new ConcurrentHashMap<>();

  /** The gRPC context in which calls to this leader are started. */
  public Context of(Member leader) {
    return tenures.computeIfAbsent(leader.id(), _ -> Context.ROOT.withCancellation());
  }

  /**
   * Cancels the calls to all nodes but the new leader, after a short delay.
   *
   * @param leader evaluated after the delay; if it returns null, nothing is cancelled
   */
  public void changed(Supplier<@Nullable Member> leader) {
    SOON.execute(() -> {
      Member now = leader.get();
      if (now != null) {
        endAllBut(now.id());
      }
    });
  }

  private void endAllBut(long leader) {
    for (long id : List.copyOf(tenures.keySet())) {
      Context.CancellableContext ended = id == leader ? null : tenures.remove(id);
      if (ended != null) {
        ended.cancel(null);
      }
    }
  }
}
