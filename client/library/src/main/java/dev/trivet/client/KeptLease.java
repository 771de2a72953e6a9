package dev.trivet.client;

import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A lease that is renewed in the background. It is lost when a node reports that it has expired or
 * that the user may not renew it, or when no renewal has succeeded for a full TTL. From then on,
 * its keys must be treated as deleted.
 */
public final class KeptLease implements AutoCloseable {
  private final Leases leases;
  private final LeaseKeeper keeper;
  private final long id;
  private final long ttlSeconds;
  private final CompletableFuture<TrivetException> lost = new CompletableFuture<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private final AtomicLong confirmedNanos;

  KeptLease(Leases leases, LeaseKeeper keeper, long id, long ttlSeconds, long confirmedNanos) {
    this.leases = leases;
    this.keeper = keeper;
    this.id = id;
    this.ttlSeconds = ttlSeconds;
    this.confirmedNanos = new AtomicLong(confirmedNanos);
  }

  public long id() {
    return id;
  }

  public long ttlSeconds() {
    return ttlSeconds;
  }

  /**
   * Returns a future that completes with the reason when the lease is lost, and fails if the lease
   * is closed first. Callbacks run on the client's threads and must not block.
   */
  public CompletableFuture<TrivetException> lost() {
    return lost.copy();
  }

  /** Returns whether the lease is neither lost nor closed, as far as this client knows. */
  public boolean isAlive() {
    return !lost.isDone();
  }

  /** Stops renewing and revokes the lease, which deletes its keys. Does nothing if it is lost. */
  @Override
  public void close() {
    Blocking.on(closeAsync());
  }

  /** Stops renewing and revokes the lease; completes when the cluster has revoked it. */
  public CompletableFuture<Void> closeAsync() {
    keeper.forget(this);
    if (end()) {
      var _ = leases.endAsync(id).whenComplete((_, failure) -> revoked(failure));
    }
    return closed.copy();
  }

  private void revoked(@Nullable Throwable failure) {
    if (failure == null || Blocking.errorOf(failure).code() == ErrorCode.LEASE_NOT_FOUND) {
      closed.complete(null);
    } else {
      closed.completeExceptionally(Blocking.errorOf(failure));
    }
  }

  /** Stops renewing without revoking, so that the lease expires after its TTL. */
  public void abandon() {
    keeper.forget(this);
    if (end()) {
      closed.complete(null);
    }
  }

  /**
   * Ends the lease locally. Unlike cancelling the future, this returns true only for the first
   * caller.
   */
  private boolean end() {
    return lost.completeExceptionally(new CancellationException("the lease was closed"));
  }

  /** Records that a renewal sent at this time has succeeded. */
  void confirmed(long sentNanos) {
    confirmedNanos.accumulateAndGet(sentNanos, (a, b) -> b - a > 0 ? b : a);
  }

  /** The earliest time at which the lease may expire without another renewal. */
  long endNanos() {
    return confirmedNanos.get() + ttlSeconds * 1_000_000_000;
  }

  void lose(TrivetException reason) {
    if (lost.complete(reason)) {
      closed.complete(null);
    }
  }
}
