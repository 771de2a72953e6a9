package dev.trivet.filelocks;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerCall;
import dev.trivet.peer.PeerErrors;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.sessions.LeaderLocksGrpc;
import dev.trivet.proto.sessions.LockTurn;
import dev.trivet.proto.sessions.LocksDecision;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Leadership;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Passes requests for locks to the leader, whichever node that is. */
public final class LockForwarding implements LockDecisions {
  /** Shorter than a mount's attempt. */
  private static final Duration DECISION = Duration.ofSeconds(3);

  private static final Duration TURN = LockedFile.PLACE.multipliedBy(2);

  private final CommandLog log;
  private final LeaderLocks local;
  private final PeerNetwork peers;

  public LockForwarding(CommandLog log, LeaderLocks local, PeerNetwork peers) {
    this.log = log;
    this.local = local;
    this.peers = peers;
  }

  /** Serves the requests that other nodes forward. They are never forwarded again. */
  public BindableService peerService() {
    return new LeaderLocksGrpc.LeaderLocksImplBase() {
      @Override
      public void decide(LocksRequest request, StreamObserver<LocksDecision> observer) {
        PeerErrors.reply(local.decide(request), observer);
      }

      @Override
      public void awaitTurn(LocksRequest request, StreamObserver<LockTurn> observer) {
        PeerErrors.reply(local.awaitTurn(request), observer);
      }
    };
  }

  @Override
  public CompletableFuture<LocksDecision> decide(LocksRequest request) {
    Leadership leadership = log.leadership();
    return leadership.isSelf()
        ? local.decide(request)
        : forward(leadership.leader(), LeaderLocksGrpc.getDecideMethod(), request, DECISION);
  }

  @Override
  public CompletableFuture<LockTurn> awaitTurn(LocksRequest request) {
    Leadership leadership = log.leadership();
    return leadership.isSelf()
        ? local.awaitTurn(request)
        : forward(leadership.leader(), LeaderLocksGrpc.getAwaitTurnMethod(), request, TURN);
  }

  /** The call has no context, because the wait for a turn outlasts the client's call. */
  private <A> CompletableFuture<A> forward(
      @Nullable Member leader,
      MethodDescriptor<LocksRequest, A> method,
      LocksRequest request,
      Duration limit) {
    if (leader == null) {
      return CompletableFuture.failedFuture(ErrorCode.NO_LEADER.exception());
    }
    return new PeerCall(peers, leader, CallOptions.DEFAULT.withDeadlineAfter(limit), Context.ROOT)
        .start(method, request, ErrorCode.OUTCOME_UNKNOWN, "did not respond");
  }
}
