package dev.trivet.replicate.read;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.NetworkLoops;
import dev.trivet.peer.PeerErrors;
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
import io.grpc.Context;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client for the other nodes' {@code Peers} service. Futures fail with {@code TrivetException}.
 */
public final class PeerClient {
  private static final Duration BARRIER_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration LOOK_TIMEOUT = Duration.ofSeconds(2);

  private final PeerNetwork peers;
  private final Supplier<ReadBarrierRequest> testimony;
  private final LeaderCallContexts leaderCallContexts = new LeaderCallContexts();
  private final Forwarding forwarding;
  private final Map<Long, RequestCoalescer<Long>> barriers = new ConcurrentHashMap<>();

  /**
   * @param testimony supplies this node's current term
   */
  public PeerClient(PeerNetwork peers, Supplier<ReadBarrierRequest> testimony) {
    this.peers = peers;
    this.testimony = testimony;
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
    return call(
            leaderCallContexts.of(leader),
            () -> stub(leader, BARRIER_TIMEOUT).readBarrier(testimony.get()),
            failure -> unreachable(leader, failure))
        .thenApply(ReadBarrierResponse::getIndex);
  }

  CompletableFuture<ObserveTermResponse> observeTerm(Member member, VoterQuorum.Attempt attempt) {
    return call(
        () -> {
          PeersGrpc.PeersFutureStub stub = stub(member, attempt.patience());
          // After a refused connection, a channel fails calls until it has reconnected, even while
          // it is connecting to a node that is up again.
          return (attempt == VoterQuorum.Attempt.LAST ? stub.withWaitForReady() : stub)
              .observeTerm(ObserveTermRequest.getDefaultInstance());
        },
        failure -> unreachable(member, failure));
  }

  /** A member's state hash at an index, or its latest for index 0. Null if it does not have it. */
  public CompletableFuture<HashHistory.@Nullable Digest> digest(Member member, long index) {
    return call(
            () ->
                stub(member, LOOK_TIMEOUT)
                    .digest(DigestRequest.newBuilder().setIndex(index).build()),
            failure -> unreachable(member, failure))
        .thenApply(
            answer ->
                answer.hasHash()
                    ? new HashHistory.Digest(answer.getIndex(), answer.getHash())
                    : null);
  }

  /** Asks a member for the membership status of the node with this peer id. */
  public CompletableFuture<StandingResponse> standing(Member member, String id) {
    return call(
        () ->
            stub(member, LOOK_TIMEOUT).standing(StandingRequest.newBuilder().setMember(id).build()),
        failure -> unreachable(member, failure));
  }

  /** Completes when the change has taken effect or was rejected. */
  public CompletableFuture<Void> changeMembers(
      Member leader, ChangeMembersRequest change, Duration patience) {
    return call(
            () -> stub(leader, patience).changeMembers(change),
            failure ->
                ErrorCode.OUTCOME_UNKNOWN.exception(
                    "%s did not say whether the members were changed: %s"
                        .formatted(leader.name(), failure.getMessage()),
                    failure))
        .thenApply(_ -> null);
  }

  private PeersGrpc.PeersFutureStub stub(Member member, Duration patience) {
    return PeersGrpc.newFutureStub(peers.channel(member))
        .withDeadlineAfter(patience.toNanos(), TimeUnit.NANOSECONDS)
        // Response handlers never block.
        .withExecutor(MoreExecutors.directExecutor());
  }

  private static TrivetException unreachable(Member member, Throwable failure) {
    return ErrorCode.UNREACHABLE.exception(
        member.name() + " did not respond: " + failure.getMessage(), failure);
  }

  private static <T> CompletableFuture<T> call(
      Supplier<ListenableFuture<T>> start, Function<Throwable, TrivetException> onTheWay) {
    return call(Context.ROOT, start, onTheWay);
  }

  /** Makes a call. Even its start may fail, for example if the channel is shut down. */
  private static <T> CompletableFuture<T> call(
      Context life,
      Supplier<ListenableFuture<T>> start,
      Function<Throwable, TrivetException> onTheWay) {
    CompletableFuture<T> result = new CompletableFuture<>();
    ListenableFuture<T> started;
    try {
      started = DetachedRpc.start(life, start);
    } catch (RuntimeException e) {
      result.completeExceptionally(onTheWay.apply(e));
      return result;
    }
    Futures.addCallback(
        started,
        new FutureCallback<T>() {
          @Override
          public void onSuccess(T value) {
            result.complete(value);
          }

          @Override
          public void onFailure(Throwable failure) {
            TrivetException there = PeerErrors.thrownThere(failure);
            result.completeExceptionally(there == null ? onTheWay.apply(failure) : there);
          }
        },
        MoreExecutors.directExecutor());
    return result;
  }
}
