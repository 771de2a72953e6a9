package dev.trivet.replicate.transport;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.PeerErrors;
import dev.trivet.replicate.propose.RaftFailures;
import dev.trivet.replicate.propose.StreamResponses;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the RPCs of the {@link RaftPort} by passing them to the guarded Ratis server. */
public final class RaftService implements BindableService {
  private static final Logger LOG = LoggerFactory.getLogger(RaftService.class);

  private final RaftRpcGuard guarded;
  private final LeaderFailureDetector leaderFailureDetector;

  public RaftService(RaftRpcGuard guarded, LeaderFailureDetector leaderFailureDetector) {
    this.guarded = guarded;
    this.leaderFailureDetector = leaderFailureDetector;
  }

  private interface Handler<Q, A> {
    A respond(Q request) throws IOException;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return ServerServiceDefinition.builder(RaftWire.SERVICE)
        .addMethod(
            RaftWire.REQUEST_VOTE,
            ServerCalls.asyncUnaryCall(
                (request, observer) -> respond(guarded::requestVote, request, observer)))
        .addMethod(
            RaftWire.START_ELECTION,
            ServerCalls.asyncUnaryCall(
                (request, observer) -> respond(guarded::startLeaderElection, request, observer)))
        .addMethod(RaftWire.APPEND, ServerCalls.asyncBidiStreamingCall(Entries::new))
        .build();
  }

  private static <Q, A> void respond(Handler<Q, A> raft, Q request, StreamObserver<A> observer) {
    A response;
    try {
      response = raft.respond(request);
    } catch (IOException | RuntimeException e) {
      // The candidate only sees a failed call, so log the cause here for the operator.
      LOG.warn("takes no part in an election", e);
      observer.onError(rejection(e));
      return;
    }
    observer.onNext(response);
    observer.onCompleted();
  }

  private static Throwable rejection(Throwable failure) {
    return PeerErrors.toStatus(
        ErrorCode.NO_LEADER.exception(
            "Raft did not take it: " + RaftFailures.cause(failure).getMessage()));
  }

  /** Receives a leader's requests, and responds to each when its entries are durable. */
  private final class Entries implements StreamObserver<AppendEntriesRequestProto> {
    private final StreamResponses<AppendEntriesReplyProto> streamResponses;
    private final LeaderFailureDetector.Line line = leaderFailureDetector.line();

    /** Completes when all requests so far have a response. */
    private CompletableFuture<?> last = CompletableFuture.completedFuture(null);

    Entries(StreamObserver<AppendEntriesReplyProto> leader) {
      this.streamResponses = new StreamResponses<>(leader);
    }

    @Override
    public void onNext(AppendEntriesRequestProto request) {
      line.heard(request);
      CompletableFuture<AppendEntriesReplyProto> response;
      try {
        response = guarded.append(request);
      } catch (IOException | RuntimeException e) {
        response = CompletableFuture.failedFuture(e);
      }
      last = CompletableFuture.allOf(last, response.whenComplete(this::respond));
    }

    private void respond(@Nullable AppendEntriesReplyProto reply, @Nullable Throwable failure) {
      if (reply != null) {
        streamResponses.send(reply);
      } else if (failure != null) {
        streamResponses.fail(rejection(failure));
      }
    }

    @Override
    public void onError(Throwable gone) {
      streamResponses.drop();
      line.ended();
    }

    @Override
    public void onCompleted() {
      var _ = last.thenRun(streamResponses::complete);
    }
  }
}
