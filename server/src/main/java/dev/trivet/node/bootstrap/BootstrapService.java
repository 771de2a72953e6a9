package dev.trivet.node.bootstrap;

import dev.trivet.common.ServedLevel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerErrors;
import dev.trivet.proto.peer.FoundingGrpc;
import dev.trivet.proto.peer.IntroduceRequest;
import dev.trivet.proto.peer.IntroduceResponse;
import dev.trivet.state.cluster.FeatureLevel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** Tells non-member nodes this node's identity and its cluster, if it has one. */
public final class BootstrapService extends FoundingGrpc.FoundingImplBase {
  private final Supplier<Identity> identity;
  private final Supplier<List<Member>> members;
  private final Supplier<List<Member>> admitting;
  private final Consumer<Member> joinRequests;
  private final IntSupplier featureLevel;

  /**
   * @param members the current configuration as this node knows it; empty while it knows none
   * @param admitting the nodes that this node has started to add
   * @param joinRequests notified of each node that calls
   * @param featureLevel the cluster's; a node that does not support it cannot wait to join
   */
  public BootstrapService(
      Supplier<Identity> identity,
      Supplier<List<Member>> members,
      Supplier<List<Member>> admitting,
      Consumer<Member> joinRequests,
      IntSupplier featureLevel) {
    this.featureLevel = featureLevel;
    this.identity = identity;
    this.members = members;
    this.admitting = admitting;
    this.joinRequests = joinRequests;
  }

  @Override
  public void introduce(IntroduceRequest request, StreamObserver<IntroduceResponse> observer) {
    Member joining;
    try {
      joining = MemberMessages.read(request.getSelf());
    } catch (IllegalArgumentException e) {
      observer.onError(
          Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
      return;
    }
    try {
      requireSupport(request);
      joinRequests.accept(joining);
    } catch (TrivetException e) {
      observer.onError(PeerErrors.toStatus(e));
      return;
    }
    Identity own = identity.get();
    observer.onNext(
        IntroduceResponse.newBuilder()
            .setSelf(MemberMessages.write(own.self()))
            .setClusterId(own.clusterId())
            .setMaxFeatureLevel(FeatureLevel.HIGHEST)
            .setInitialFeatureLevel(Math.max(own.initialFeatureLevel(), featureLevel.getAsInt()))
            .addAllFounders(MemberMessages.writeAll(own.founders()))
            .addAllMembers(MemberMessages.writeAll(members.get()))
            .addAllAdmitting(MemberMessages.writeAll(admitting.get()))
            .build());
    observer.onCompleted();
  }

  /** The error is one that every older build knows, so that it can log the reason. */
  private void requireSupport(IntroduceRequest request) {
    int level = Math.max(featureLevel.getAsInt(), ServedLevel.LOWEST);
    if (request.getMaxFeatureLevel() < level) {
      throw ErrorCode.DATA_TOO_NEW.exception(
          "the cluster needs feature level %d, node %s supports levels up to %d: upgrade it"
              .formatted(level, request.getSelf().getName(), request.getMaxFeatureLevel()));
    }
  }
}
