package dev.trivet.replicate.server;

import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.PeersGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * A node's channels, which let a test veto each call of one method. A vetoed call goes to an
 * unknown method, as with a joining node that does not serve Raft yet.
 */
public final class CallGate extends InterceptedNetwork {
  private final MethodDescriptor<?, ?> method;
  private final Predicate<Member> isRefused;

  public CallGate(PeerNetwork network, MethodDescriptor<?, ?> method, Predicate<Member> isRefused) {
    super(network);
    this.method = method;
    this.isRefused = isRefused;
  }

  /** For snapshots to whomever. */
  static CallGate ofSnapshots(PeerNetwork network, BooleanSupplier isRefused) {
    return new CallGate(
        network, PeersGrpc.getInstallSnapshotMethod(), _ -> isRefused.getAsBoolean());
  }

  @Override
  ClientInterceptor between(Member member) {
    return new Detour(method.getFullMethodName(), () -> isRefused.test(member));
  }

  private record Detour(String gated, BooleanSupplier isRefused) implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      boolean isDiverted = method.getFullMethodName().equals(gated) && isRefused.getAsBoolean();
      return next.newCall(
          isDiverted
              ? method.toBuilder().setFullMethodName(PeersGrpc.SERVICE_NAME + "/Missing").build()
              : method,
          options);
    }
  }
}
