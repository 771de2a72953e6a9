package dev.trivet.lessor;

import static dev.trivet.peer.PeerErrors.reply;

import dev.trivet.proto.peer.LeasesGrpc;
import dev.trivet.proto.peer.RemainingRequest;
import dev.trivet.proto.peer.RemainingResponse;
import dev.trivet.proto.peer.RenewLeasesRequest;
import dev.trivet.proto.peer.RenewLeasesResponse;
import io.grpc.stub.StreamObserver;
import java.util.Arrays;

/**
 * Serves the lease requests that followers forward to the leader. They are never forwarded again.
 */
final class LeaseForwardingService extends LeasesGrpc.LeasesImplBase {
  private final Lessor lessor;

  LeaseForwardingService(Lessor lessor) {
    this.lessor = lessor;
  }

  @Override
  public void renew(RenewLeasesRequest request, StreamObserver<RenewLeasesResponse> observer) {
    long[] ids = request.getIdsList().stream().mapToLong(Long::longValue).toArray();
    reply(
        lessor
            .renewHere(ids)
            .thenApply(seconds ->
                RenewLeasesResponse.newBuilder()
                    .addAllTtlSeconds(Arrays.stream(seconds).boxed().toList())
                    .build()),
        observer);
  }

  @Override
  public void remaining(RemainingRequest request, StreamObserver<RemainingResponse> observer) {
    reply(
        lessor
            .remainingHere(request.getId())
            .thenApply(millis -> RemainingResponse.newBuilder().setMillis(millis).build()),
        observer);
  }
}
