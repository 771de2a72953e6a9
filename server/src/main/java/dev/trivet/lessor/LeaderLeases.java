package dev.trivet.lessor;

import dev.trivet.peer.Member;
import dev.trivet.peer.PeerCall;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.LeasesGrpc;
import dev.trivet.proto.peer.RemainingRequest;
import dev.trivet.proto.peer.RemainingResponse;
import dev.trivet.proto.peer.RenewLeasesRequest;
import io.grpc.Context;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A follower's lease calls to the leader. They are cancelled when the leader changes, because a
 * lost server never responds.
 *
 * <p>Thread-safe.
 */
final class LeaderLeases implements LeaderCalls {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final PeerNetwork peers;
  private @Nullable Member leader;
  private Context.CancellableContext tenure = Context.ROOT.withCancellation();

  LeaderLeases(PeerNetwork peers) {
    this.peers = peers;
  }

  @Override
  public void follow(Member current) {
    var _ = of(current);
  }

  private synchronized Context of(Member current) {
    if (leader == null || leader.id() != current.id()) {
      tenure.cancel(null);
      tenure = Context.ROOT.withCancellation();
      leader = current;
    }
    return tenure;
  }

  @Override
  public CompletableFuture<long[]> renew(Member current, long[] ids) {
    RenewLeasesRequest.Builder request = RenewLeasesRequest.newBuilder();
    for (long id : ids) {
      request.addIds(id);
    }
    return call(current)
        .start(LeasesGrpc.getRenewMethod(), request.build())
        .thenApply(
            response -> response.getTtlSecondsList().stream().mapToLong(Long::longValue).toArray());
  }

  @Override
  public CompletableFuture<Long> remainingMillis(Member current, long id) {
    return call(current)
        .start(LeasesGrpc.getRemainingMethod(), RemainingRequest.newBuilder().setId(id).build())
        .thenApply(RemainingResponse::getMillis);
  }

  private PeerCall call(Member current) {
    return new PeerCall(peers, current, PeerCall.prompt(TIMEOUT), of(current));
  }
}
