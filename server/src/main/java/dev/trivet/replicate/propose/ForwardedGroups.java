package dev.trivet.replicate.propose;

import dev.trivet.peer.NetworkLoops;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.ProposeRequest;
import dev.trivet.proto.peer.ProposeResponse;
import dev.trivet.replicate.Committed;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The leader's side of a follower's {@link ProposeStream}. */
public final class ForwardedGroups implements StreamObserver<ProposeRequest> {
  private final Function<List<Command>, List<CompletableFuture<Committed>>> log;
  private final StreamResponses<ProposeResponse> streamResponses;

  public ForwardedGroups(
      Function<List<Command>, List<CompletableFuture<Committed>>> log,
      StreamObserver<ProposeResponse> follower) {
    this.log = log;
    this.streamResponses = new StreamResponses<>(follower);
    if (follower instanceof ServerCallStreamObserver<ProposeResponse> call) {
      call.setOnCancelHandler(streamResponses::drop);
    }
  }

  /** On the thread that builds the entries, the batch's commands go into the same one. */
  @Override
  public void onNext(ProposeRequest request) {
    NetworkLoops.one().execute(() -> propose(request));
  }

  private void propose(ProposeRequest request) {
    var _ =
        ForwardedGroup.propose(
            request.getCommandsList(),
            log,
            message ->
                streamResponses.send(message.toBuilder().setGroup(request.getGroup()).build()));
  }

  @Override
  public void onError(Throwable gone) {
    streamResponses.drop();
  }

  @Override
  public void onCompleted() {
    streamResponses.complete();
  }
}
