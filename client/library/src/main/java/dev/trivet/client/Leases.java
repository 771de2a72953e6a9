package dev.trivet.client;

import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseLeasesRequest;
import dev.trivet.proto.etcd.LeaseLeasesResponse;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.LeaseRevokeResponse;
import dev.trivet.proto.etcd.LeaseStatus;
import dev.trivet.proto.etcd.LeaseTimeToLiveRequest;
import dev.trivet.proto.etcd.LeaseTimeToLiveResponse;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Grants, renews and revokes leases (etcd's Lease service). Keys attached to a lease are deleted
 * when it expires.
 *
 * <p>Grants are safe to retry, because the client chooses the lease ID.
 */
public final class Leases implements AutoCloseable {
  private final SecureRandom random = new SecureRandom();
  private final Attempts attempts;
  private final LeaseKeeper keeper;

  Leases(ClientContext clientContext, Duration limit) {
    this.attempts = new Attempts(clientContext, limit);
    this.keeper = new LeaseKeeper(clientContext);
  }

  /**
   * Grants a lease without renewing it.
   *
   * @param ttlSeconds at least 1; the node may grant more
   */
  public LeaseGrantResponse grant(long ttlSeconds) {
    return Blocking.on(grantAsync(ttlSeconds, 0));
  }

  /**
   * Grants a lease with a chosen ID, without renewing it.
   *
   * @param id 0 for a random ID; an ID that is in use fails with LEASE_EXISTS
   */
  public CompletableFuture<LeaseGrantResponse> grantAsync(long ttlSeconds, long id) {
    long chosen = id == 0 ? random.nextLong(1, Long.MAX_VALUE) : id;
    LeaseGrantRequest request =
        LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).setID(chosen).build();
    return id == 0
        ? attempts
            .startWrite(LeaseGrpc.getLeaseGrantMethod(), request)
            .exceptionallyCompose(failure -> again(request, failure))
        : attempts.startNumbered(LeaseGrpc.getLeaseGrantMethod(), request);
  }

  /**
   * Retries a grant. The random id is unique, so if the lease exists, the lost request created it.
   */
  private CompletableFuture<LeaseGrantResponse> again(
      LeaseGrantRequest request, Throwable failure) {
    TrivetException error = Blocking.errorOf(failure);
    if (error.code() != ErrorCode.OUTCOME_UNKNOWN) {
      return CompletableFuture.failedFuture(error);
    }
    return attempts
        .startWrite(LeaseGrpc.getLeaseGrantMethod(), request)
        .exceptionally(second -> {
          TrivetException secondError = Blocking.errorOf(second);
          if (secondError.code() == ErrorCode.LEASE_EXISTS) {
            return LeaseGrantResponse.newBuilder()
                .setID(request.getID())
                .setTTL(request.getTTL())
                .build();
          }
          // "Not applied" holds only for the second attempt.
          throw new CompletionException(
              RetryPolicy.isPassing(secondError.code()) ? error : secondError);
        });
  }

  /** Revokes a lease and deletes its keys. Fails with LEASE_NOT_FOUND if it does not exist. */
  public LeaseRevokeResponse revoke(long id) {
    return Blocking.on(revokeAsync(id));
  }

  public CompletableFuture<LeaseRevokeResponse> revokeAsync(long id) {
    return attempts.startNumbered(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  /**
   * Revokes a lease, and retries while no node responds. It fails with LEASE_NOT_FOUND if an
   * earlier attempt has already revoked it.
   */
  CompletableFuture<LeaseRevokeResponse> endAsync(long id) {
    return attempts.startRepeatableWrite(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(id).build());
  }

  /** Returns a lease's remaining TTL in seconds, which is -1 if it does not exist. */
  public LeaseTimeToLiveResponse timeToLive(long id, boolean withKeys) {
    return attempts.read(
        LeaseGrpc.getLeaseTimeToLiveMethod(),
        LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(withKeys).build());
  }

  /** Returns the IDs of all leases. */
  public List<Long> list() {
    LeaseLeasesResponse leases =
        attempts.read(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance());
    return leases.getLeasesList().stream().map(LeaseStatus::getID).toList();
  }

  /** Same as {@link #grantAndKeepAlive}. */
  public KeptLease hold(long ttlSeconds) {
    return Blocking.on(holdAsync(ttlSeconds));
  }

  public CompletableFuture<KeptLease> holdAsync(long ttlSeconds) {
    long beforeNanos = System.nanoTime();
    return grantAsync(ttlSeconds, 0)
        .thenApply(granted -> keeper.keep(this, granted.getID(), granted.getTTL(), beforeNanos));
  }

  /** Same as {@link #keepAlive}. */
  public KeptLease keep(long id, long ttlSeconds) {
    return keeper.keep(this, id, ttlSeconds, System.nanoTime());
  }

  /**
   * Grants a lease and renews it until it is closed or lost, or this client is closed.
   *
   * @param ttlSeconds how long the lease outlives this process; at least 1
   */
  public KeptLease grantAndKeepAlive(long ttlSeconds) {
    return hold(ttlSeconds);
  }

  /**
   * Renews an existing lease until it is closed or lost, or this client is closed.
   *
   * @param ttlSeconds the TTL that the lease was granted with
   */
  public KeptLease keepAlive(long id, long ttlSeconds) {
    return keep(id, ttlSeconds);
  }

  /** Stops renewing all leases, which then expire. */
  @Override
  public void close() {
    keeper.close();
  }
}
