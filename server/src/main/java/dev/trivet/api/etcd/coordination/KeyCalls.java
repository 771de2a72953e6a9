package dev.trivet.api.etcd.coordination;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.LastingAccess;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.etcd.KeyService;
import dev.trivet.api.etcd.LeaseService;
import dev.trivet.peer.FirstResponse;
import dev.trivet.proto.etcd.DeleteRangeRequest;
import dev.trivet.proto.etcd.DeleteRangeResponse;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.LeaseRevokeResponse;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.TxnResponse;
import io.grpc.Context;
import java.util.concurrent.CompletableFuture;

/**
 * Calls the key and lease services on behalf of the current caller. The calls run in the caller's
 * context, so the same permissions apply as to direct calls. Every method blocks, and throws like
 * {@link Calls#await(CompletableFuture)}.
 */
public final class KeyCalls {
  private final KeyService keys;
  private final LeaseService leases;
  private final AuthInterceptor authInterceptor;

  public KeyCalls(KeyService keys, LeaseService leases, AuthInterceptor authInterceptor) {
    this.keys = keys;
    this.leases = leases;
    this.authInterceptor = authInterceptor;
  }

  /**
   * The caller's context for a later cleanup, when its token may have expired. May block.
   *
   * @throws dev.trivet.errors.TrivetException if the token has already expired
   */
  Context contextForLater() {
    return authInterceptor.contextForLater();
  }

  /** Requires read access to a range for as long as the caller observes it. */
  LastingAccess observe(RangeRequest request) {
    return authInterceptor.caller().requireRead(request.getKey(), request.getRangeEnd());
  }

  RangeResponse range(RangeRequest request) {
    FirstResponse<RangeResponse> response = new FirstResponse<>();
    keys.range(request, response);
    return Calls.await(response.future());
  }

  TxnResponse txn(TxnRequest request) {
    FirstResponse<TxnResponse> response = new FirstResponse<>();
    keys.txn(request, response);
    return Calls.await(response.future());
  }

  DeleteRangeResponse delete(DeleteRangeRequest request) {
    FirstResponse<DeleteRangeResponse> response = new FirstResponse<>();
    keys.deleteRange(request, response);
    return Calls.await(response.future());
  }

  /** Grants a lease and returns its id. */
  long grant(long seconds) {
    FirstResponse<LeaseGrantResponse> response = new FirstResponse<>();
    leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(seconds).build(), response);
    return Calls.await(response.future()).getID();
  }

  void revoke(long lease) {
    FirstResponse<LeaseRevokeResponse> response = new FirstResponse<>();
    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build(), response);
    var _ = Calls.await(response.future());
  }
}
