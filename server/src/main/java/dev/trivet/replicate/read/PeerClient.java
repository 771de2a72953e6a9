package dev.trivet.replicate.read;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.NetworkLoops;
import dev.trivet.peer.PeerCall;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.ChangeMembersRequest;
import dev.trivet.proto.peer.DigestRequest;
import dev.trivet.proto.peer.ObserveTermRequest;
import dev.trivet.proto.peer.ObserveTermResponse;
import dev.trivet.proto.peer.PeersGrpc;
import dev.trivet.proto.peer.ReadBarrierRequest;
import dev.trivet.proto.peer.ReadBarrierResponse;
import dev.trivet.proto.peer.StandingRequest;
import dev.trivet.proto.peer.StandingResponse;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.apply.HashHistory;
import dev.trivet.replicate.propose.Forwarding;
import dev.trivet.replicate.propose.LeaderCallContexts;
import io.grpc.CallOptions;
import io.grpc.Context;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client for the other nodes' {@code Peers} service. Futures fail with {@code TrivetException}.
 */
public final class PeerClient {
  private static final Duration BARRIER_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration LOOK_TIMEOUT = Duration.ofSeconds(2);

  private final PeerNetwork peers;
  private final Supplier<ReadBarrierRequest> localTermReport;
  private final LeaderCallContexts leaderCallContexts = new LeaderCallContexts();
  private final Forwarding forwarding;
  private final Map<Long, RequestCoalescer<Long>> barriers = new ConcurrentHashMap<>();

  /**
   * @param localTermReport supplies this node's current term
   */
  public PeerClient(PeerNetwork peers, Supplier<ReadBarrierRequest> localTermReport) {
    this.peers = peers;
    this.localTermReport = localTermReport;
    this.forwarding = new Forwarding(peers, leaderCallContexts);
  }

  /** Reports a leader change. Calls to the former leader fail soon, if they are still in flight. */
  public void leaderChanged(Supplier<@Nullable Member> leader) {
    leaderCallContexts.changed(leader);
  }

  public CompletableFuture<Committed> propose(Member leader, Command command) {
    return forwarding.propose(leader, command);
  }

  /** Reads that arrive while a call is in flight share the next call. */
  public CompletableFuture<Long> readBarrier(Member leader) {
    return barriers
        .computeIfAbsent(
            leader.id(),
            _ -> new RequestCoalescer<>(() -> askBarrier(leader), NetworkLoops::afterwards))
        .join();
  }

  private CompletableFuture<Long> askBarrier(Member leader) {
    return new PeerCall(
            peers, leader, PeerCall.prompt(BARRIER_TIMEOUT), leaderCallContexts.of(leader))
        .start(PeersGrpc.getReadBarrierMethod(), localTermReport.get())
        .thenApply(ReadBarrierResponse::getIndex);
  }

  CompletableFuture<ObserveTermResponse> observeTerm(Member member, VoterQuorum.Attempt attempt) {
    CallOptions options = PeerCall.prompt(attempt.timeout());
    if (attempt == VoterQuorum.Attempt.LAST) {
      // After a refused connection, a channel fails calls until it has reconnected, even while it
      // is connecting to a node that is up again.
      options = options.withWaitForReady();
    }
    return new PeerCall(peers, member, options, Context.ROOT)
        .start(PeersGrpc.getObserveTermMethod(), ObserveTermRequest.getDefaultInstance());
  }

  /** A member's state hash at an index, or its latest for index 0. Null if it does not have it. */
  public CompletableFuture<HashHistory.@Nullable Digest> digest(Member member, long index) {
    return call(member, LOOK_TIMEOUT)
        .start(PeersGrpc.getDigestMethod(), DigestRequest.newBuilder().setIndex(index).build())
        .thenApply(response ->
            response.hasHash()
                ? new HashHistory.Digest(response.getIndex(), response.getHash())
                : null);
  }

  /** Asks a member for the membership status of the node with this peer id. */
  public CompletableFuture<StandingResponse> standing(Member member, String id) {
    return call(member, LOOK_TIMEOUT)
        .start(PeersGrpc.getStandingMethod(), StandingRequest.newBuilder().setMember(id).build());
  }

  /** Completes when the change has taken effect or was rejected. */
  public CompletableFuture<Void> changeMembers(
      Member leader, ChangeMembersRequest change, Duration timeout) {
    return call(leader, timeout)
        .start(
            PeersGrpc.getChangeMembersMethod(),
            change,
            ErrorCode.OUTCOME_UNKNOWN,
            "did not say whether the members were changed")
        .thenApply(_ -> null);
  }

  private PeerCall call(Member member, Duration timeout) {
    return new PeerCall(peers, member, PeerCall.prompt(timeout), Context.ROOT);
  }
}
