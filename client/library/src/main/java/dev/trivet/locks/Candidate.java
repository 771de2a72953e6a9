package dev.trivet.locks;

import com.google.protobuf.ByteString;
import dev.trivet.client.KeptLease;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A non-blocking waiter for a lock or an election, with its own lease.
 *
 * <p>Invariant: when the wait ends, the caller is either the holder or no longer in the queue. If
 * the cluster could not be reached, the lease's expiry removes the queue entry.
 */
final class Candidate {
  private final CompletableFuture<KeptLease> lease;
  private final CompletableFuture<Held> turn = new CompletableFuture<>();

  private Candidate(CompletableFuture<KeptLease> lease) {
    this.lease = lease;
  }

  /**
   * Joins the queue.
   *
   * @param value the value of the queue entry, which others can read
   * @param limit how long to wait for other holders
   */
  static Candidate enter(
      TrivetClient client, ByteString name, ByteString value, Duration ttl, Duration limit) {
    Candidate candidate = new Candidate(client.leases().holdAsync(Math.max(1, ttl.toSeconds())));
    var _ =
        candidate
            .lease
            .thenCompose(kept ->
                QueueEntry.take(client, name, value, kept)
                    .thenCompose(queueEntry -> queueEntry.awaitTurn(kept, limit))
                    .thenApply(queueEntry -> new Held(queueEntry, kept)))
            .whenComplete(candidate::decide);
    return candidate;
  }

  private void decide(@Nullable Held held, @Nullable Throwable failure) {
    if (failure == null) {
      turn.complete(held);
      return;
    }
    Throwable reason =
        failure.getCause() instanceof TimeoutException late ? late : Blocking.errorOf(failure);
    var _ = leave().whenComplete((_, _) -> turn.completeExceptionally(reason));
  }

  /** Leaves the queue. Completes when the cluster has recorded that, or cannot be reached. */
  private CompletableFuture<Void> leave() {
    return lease.thenCompose(KeptLease::closeAsync).exceptionally(_ -> null);
  }

  /**
   * Completes when this candidate is the holder. Fails with {@link TimeoutException} on a timeout,
   * and otherwise with {@link TrivetException}. Cancelling it leaves the queue.
   *
   * @param face converts the handle to the type that the caller receives
   */
  <T> CompletableFuture<T> turn(Function<Held, T> face) {
    CompletableFuture<T> response = turn.thenApply(face);
    var _ =
        response.whenComplete((_, _) -> {
          if (response.isCancelled()) {
            var _ = leave();
          }
        });
    return response;
  }

  /**
   * Blocks until this candidate is the holder. If the thread is interrupted, it leaves the queue
   * first.
   */
  Held await() throws InterruptedException, TimeoutException {
    try {
      return turn.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof TimeoutException late) {
        throw late;
      }
      return Blocking.on(turn);
    } catch (InterruptedException e) {
      try {
        Blocking.on(leave());
      } catch (TrivetException again) {
        // Interrupted again: the lease's expiry removes the entry.
        e.addSuppressed(again);
      }
      throw e;
    }
  }
}
