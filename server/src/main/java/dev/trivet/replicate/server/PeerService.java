package dev.trivet.replicate.server;

import static dev.trivet.peer.PeerErrors.reply;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.ChangeMembersRequest;
import dev.trivet.proto.peer.ChangeMembersResponse;
import dev.trivet.proto.peer.DigestRequest;
import dev.trivet.proto.peer.DigestResponse;
import dev.trivet.proto.peer.ObserveTermRequest;
import dev.trivet.proto.peer.ObserveTermResponse;
import dev.trivet.proto.peer.PeersGrpc;
import dev.trivet.proto.peer.ProposeRequest;
import dev.trivet.proto.peer.ProposeResponse;
import dev.trivet.proto.peer.ReadBarrierRequest;
import dev.trivet.proto.peer.ReadBarrierResponse;
import dev.trivet.proto.peer.StandingRequest;
import dev.trivet.proto.peer.StandingResponse;
import dev.trivet.replicate.apply.HashHistory;
import dev.trivet.replicate.propose.ForwardedGroups;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/**
 * Serves the other nodes' {@code Peers} RPCs. Requests are never forwarded again: the caller meant
 * to reach the leader.
 */
final class PeerService extends PeersGrpc.PeersImplBase {
  private final Replica replica;

  PeerService(Replica replica) {
    this.replica = replica;
  }

  @Override
  public void observeTerm(
      ObserveTermRequest request, StreamObserver<ObserveTermResponse> observer) {
    ObserveTermResponse response =
        ObserveTermResponse.newBuilder()
            .setTerm(replica.newestTerm())
            .setMember(replica.peerId())
            .build();
    reply(CompletableFuture.completedFuture(response), observer);
  }

  @Override
  public StreamObserver<ProposeRequest> proposeMany(StreamObserver<ProposeResponse> observer) {
    return new ForwardedGroups(replica::proposeHere, observer);
  }

  @Override
  public StreamObserver<AppendFrame> append(StreamObserver<AppendFrame> observer) {
    return replica.append(observer);
  }

  @Override
  public StreamObserver<AppendFrame> installSnapshot(StreamObserver<AppendFrame> observer) {
    return replica.installSnapshot(observer);
  }

  @Override
  public void readBarrier(
      ReadBarrierRequest request, StreamObserver<ReadBarrierResponse> observer) {
    reply(
        replica
            .confirmHere(request)
            .thenApply(index -> ReadBarrierResponse.newBuilder().setIndex(index).build()),
        observer);
  }

  @Override
  public void digest(DigestRequest request, StreamObserver<DigestResponse> observer) {
    HashHistory hashes = replica.hashes();
    HashHistory.Digest digest =
        request.getIndex() == 0 ? hashes.latest() : hashes.at(request.getIndex());
    DigestResponse.Builder response = DigestResponse.newBuilder().setIndex(request.getIndex());
    if (digest != null && digest.index() >= 0) {
      response.setIndex(digest.index()).setHash(digest.hash());
    }
    reply(CompletableFuture.completedFuture(response.build()), observer);
  }

  @Override
  public void standing(StandingRequest request, StreamObserver<StandingResponse> observer) {
    StandingResponse response = replica.standingOf(request.getMember());
    reply(
        response == null
            ? CompletableFuture.failedFuture(
                ErrorCode.NO_LEADER.exception("a change of the members is not committed yet"))
            : CompletableFuture.completedFuture(response),
        observer);
  }

  @Override
  public void changeMembers(
      ChangeMembersRequest request, StreamObserver<ChangeMembersResponse> observer) {
    reply(
        replica
            .changeMembersHere(request)
            .thenApply(_ -> ChangeMembersResponse.getDefaultInstance()),
        observer);
  }
}
