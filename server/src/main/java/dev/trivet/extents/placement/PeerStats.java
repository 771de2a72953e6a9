package dev.trivet.extents.placement;

import dev.trivet.peer.Member;
import dev.trivet.peer.PeerCall;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.ExtentStatRequest;
import dev.trivet.proto.peer.ExtentStatResponse;
import dev.trivet.proto.peer.ExtentsGrpc;
import dev.trivet.state.entry.ExtentId;
import io.grpc.CallOptions;
import io.grpc.Context;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Asks other members about their extents and their disks. */
public final class PeerStats {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private PeerStats() {}

  /** Completes within three seconds: with the response, or with nothing after a failure. */
  public static CompletableFuture<Optional<ExtentStatResponse>> call(
      PeerNetwork network, Member member, ExtentStatRequest request) {
    return new PeerCall(
            network, member, CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT), Context.ROOT)
        .start(ExtentsGrpc.getStatMethod(), request)
        .handle((response, _) -> Optional.ofNullable(response));
  }

  /** Asks members concurrently, and returns the responses that arrive. */
  public static List<ExtentStatResponse> callAll(
      PeerNetwork network, List<Member> members, ExtentStatRequest request) {
    var calls = members.stream().map(member -> call(network, member, request)).toList();
    return calls.stream().flatMap(call -> call.join().stream()).toList();
  }

  public static ExtentStatRequest.Builder about(List<ExtentId> ids) {
    return ExtentStatRequest.newBuilder()
        .addAllIds(ids.stream().map(ExtentId::toByteString).toList());
  }

  /** The ids of a request whose flag is set in a response. */
  public static Set<ExtentId> flagged(List<ExtentId> ids, List<Boolean> flags) {
    return IntStream.range(0, Math.min(ids.size(), flags.size()))
        .filter(flags::get)
        .mapToObj(ids::get)
        .collect(Collectors.toSet());
  }
}
