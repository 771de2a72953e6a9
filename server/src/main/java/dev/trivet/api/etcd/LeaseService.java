package dev.trivet.api.etcd;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Caller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.LeaderWait;
import dev.trivet.api.edge.RequestIds;
import dev.trivet.api.port.NonBlockingService;
import dev.trivet.lessor.Lessor;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseKeepAliveRequest;
import dev.trivet.proto.etcd.LeaseKeepAliveResponse;
import dev.trivet.proto.etcd.LeaseLeasesRequest;
import dev.trivet.proto.etcd.LeaseLeasesResponse;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.LeaseRevokeResponse;
import dev.trivet.proto.etcd.LeaseTimeToLiveRequest;
import dev.trivet.proto.etcd.LeaseTimeToLiveResponse;
import dev.trivet.proto.log.Command;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.leases.LeaseQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.security.SecureRandom;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * etcd's Lease service.
 *
 * <p>Renewals go through {@link Lessor} to the leader's memory, and everything else through the
 * log. Calls that change state block no thread.
 *
 * <p>Commands in the log are authorized in apply, which never sees a renewal. While authentication
 * is on, the node that receives a renewal therefore authorizes it after a read barrier, against
 * state at least as new as the request. The leader trusts the other nodes.
 *
 * <p>Source: etcd API reference, service Lease.
 */
public final class LeaseService extends LeaseGrpc.LeaseImplBase implements NonBlockingService {
  private final CommandLog log;
  private final LeaderWait leaderWait;
  private final Store store;
  private final Headers headers;
  private final Lessor lessor;
  private final AuthInterceptor authInterceptor;
  private final LeaderRequirement requirement;
  private final SecureRandom random = new SecureRandom();

  /**
   * @param log adds the caller's name to each proposal
   * @param leaderWait retries the requests to the leader that bypass the log
   */
  public LeaseService(
      CommandLog log,
      LeaderWait leaderWait,
      Store store,
      Headers headers,
      Lessor lessor,
      AuthInterceptor authInterceptor,
      LeaderRequirement requirement) {
    this.authInterceptor = authInterceptor;
    this.requirement = requirement;
    this.log = log;
    this.leaderWait = leaderWait;
    this.store = store;
    this.headers = headers;
    this.lessor = lessor;
  }

  /** Excludes grants, which require a user: the interceptor may block to verify the token. */
  @Override
  public Set<MethodDescriptor<?, ?>> promptCalls() {
    return Set.of(LeaseGrpc.getLeaseRevokeMethod(), LeaseGrpc.getLeaseKeepAliveMethod());
  }

  @Override
  public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
    LeaseGrantRequest named =
        request.getID() == 0
            ? request.toBuilder().setID(random.nextLong(1, Long.MAX_VALUE)).build()
            : request;
    Calls.answer(
        observer,
        log.propose(RequestIds.numbered(Command.newBuilder().setLeaseGrant(named)).build()),
        committed -> {
          LeaseGrantResponse done = Calls.accepted(committed).getLeaseGrant();
          return done.toBuilder().setHeader(headers.complete(done.getHeader())).build();
        });
  }

  @Override
  public void leaseRevoke(
      LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
    Calls.answer(
        observer,
        log.propose(RequestIds.numbered(Command.newBuilder().setLeaseRevoke(request)).build()),
        committed -> {
          LeaseRevokeResponse done = Calls.accepted(committed).getLeaseRevoke();
          return done.toBuilder().setHeader(headers.complete(done.getHeader())).build();
        });
  }

  @Override
  public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
      StreamObserver<LeaseKeepAliveResponse> observer) {
    return KeepAliveStream.begin(this, authInterceptor.caller(), requirement, observer);
  }

  /**
   * Renews a lease once; an expired lease has a TTL of 0. The future fails on a timeout, or if the
   * caller may not renew the lease. Thread-safe.
   */
  CompletableFuture<LeaseKeepAliveResponse> renew(LeaseKeepAliveRequest request, Caller caller) {
    long id = request.getID();
    // Read first, or a renewal could appear to have succeeded in the revision that ended the lease.
    long revision = lessor.revision();
    CompletableFuture<Long> renewed =
        authInterceptor.isOn()
            ? log.readBarrier()
                .thenRunAsync(() -> requireRenewal(caller, id), Calls.ASIDE)
                .thenCompose(_ -> lessor.renew(id))
            : lessor.renew(id);
    return Calls.limited(renewed)
        .thenApply(seconds ->
            LeaseKeepAliveResponse.newBuilder()
                .setHeader(headers.of(revision))
                .setID(id)
                .setTTL(seconds)
                .build());
  }

  private void requireRenewal(Caller caller, long id) {
    try (ReadView view = store.view()) {
      caller.requireRenewal(view, id);
    }
  }

  @Override
  public void leaseTimeToLive(
      LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> observer) {
    Caller caller = authInterceptor.caller();
    Calls.answer(
        observer,
        () -> {
          Calls.await(log.readBarrier());
          LeaseTimeToLiveResponse.Builder found;
          try (ReadView view = store.view()) {
            if (request.getKeys()) {
              caller.requireKeysOf(view, request.getID());
            }
            found = LeaseQueries.timeToLive(view, request.getID(), request.getKeys()).toBuilder();
          }
          if (found.getTTL() >= 0) {
            setRemaining(found);
          }
          return found.setHeader(headers.complete(found.getHeader())).build();
        });
  }

  /** Sets the remaining TTL. A lease that has expired since it was read is reported as unknown. */
  private void setRemaining(LeaseTimeToLiveResponse.Builder found) {
    long millis = Calls.await(leaderWait.read(() -> lessor.remainingMillis(found.getID())));
    if (millis < 0) {
      found.setTTL(-1).clearGrantedTTL().clearKeys();
    } else {
      found.setTTL(millis / 1000);
    }
  }

  @Override
  public void leaseLeases(
      LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> observer) {
    Caller caller = authInterceptor.caller();
    Calls.answer(
        observer,
        () -> {
          Calls.await(log.readBarrier());
          try (ReadView view = store.view()) {
            caller.requireKeysOfAllLeases(view);
            LeaseLeasesResponse found = LeaseQueries.leases(view);
            return found.toBuilder().setHeader(headers.complete(found.getHeader())).build();
          }
        });
  }
}
