package dev.trivet.replicate.propose;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.NetworkLoops;
import dev.trivet.peer.PeerErrors;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.ProposeAnswer;
import dev.trivet.proto.peer.ProposeRequest;
import dev.trivet.proto.peer.ProposeResponse;
import dev.trivet.replicate.Committed;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Forwards this node's commands to the leader. An idle follower sends a command at once; a busy one
 * batches the commands that arrive while earlier requests are in flight.
 *
 * <p>Limits: as many bytes may wait for responses as may wait at the leader. Each command counts as
 * at least 4 KiB, so there are at most 16,384. Further commands are rejected with {@code
 * TOO_MANY_REQUESTS}.
 *
 * <p>Thread-safe.
 */
public final class Forwarding {
  private static final int SMALLEST_BYTES = 4 << 10;
  private static final int MAX_CALLS = 3;
  private static final int MAX_COMMANDS = 1_024;
  private static final int MAX_CALL_BYTES = 512 << 10;

  private record Waiting(Command command, CompletableFuture<Committed> future) {}

  private final PeerNetwork peers;
  private final LeaderCallContexts leaderCallContexts;
  private final Executor network = NetworkLoops.one();

  /** The size of the commands that have no response yet. */
  private final AtomicLong forwardedBytes = new AtomicLong();

  private final Map<Long, Lane> lanes = new ConcurrentHashMap<>();

  public Forwarding(PeerNetwork peers, LeaderCallContexts leaderCallContexts) {
    this.peers = peers;
    this.leaderCallContexts = leaderCallContexts;
  }

  /**
   * Forwards a command. If it fails with {@code NOT_LEADER} from that node, nothing was appended.
   */
  public CompletableFuture<Committed> propose(Member leader, Command command) {
    int bytes = Math.max(SMALLEST_BYTES, command.getSerializedSize());
    if (forwardedBytes.addAndGet(bytes) > GroupCommit.MAX_QUEUED_BYTES) {
      forwardedBytes.addAndGet(-bytes);
      return CompletableFuture.failedFuture(ErrorCode.TOO_MANY_REQUESTS.exception());
    }
    CompletableFuture<Committed> future = new CompletableFuture<>();
    var _ = future.whenComplete((_, _) -> forwardedBytes.addAndGet(-bytes));
    lanes.computeIfAbsent(leader.id(), _ -> new Lane(leader)).add(new Waiting(command, future));
    return future;
  }

  /** The commands for one node, which was the leader when they were queued. */
  private final class Lane {
    private final Member leader;
    private final ProposeStream stream;
    private final Deque<Waiting> queue = new ArrayDeque<>();
    private int calls;

    Lane(Member leader) {
      this.leader = leader;
      this.stream = new ProposeStream(peers, leaderCallContexts, leader);
    }

    /**
     * Sends after the event loop has read its pending input, so that commands that arrived together
     * are batched.
     */
    void add(Waiting waiting) {
      boolean isFirst;
      synchronized (this) {
        isFirst = queue.isEmpty();
        queue.add(waiting);
      }
      if (isFirst) {
        network.execute(this::sendNext);
      }
    }

    private void sendNext() {
      List<Waiting> group;
      synchronized (this) {
        group = next();
      }
      send(group);
    }

    private void ended() {
      List<Waiting> group;
      synchronized (this) {
        calls--;
        group = next();
      }
      send(group);
    }

    /**
     * The leader may be down. Fails the queued commands as never sent, so that they can be retried
     * at the next leader.
     */
    private void failed() {
      List<Waiting> unsent;
      synchronized (this) {
        unsent = List.copyOf(queue);
        queue.clear();
      }
      if (!unsent.isEmpty()) {
        TrivetException gone =
            ErrorCode.NO_LEADER.exception(leader.name() + " did not take the command");
        unsent.forEach(waiting -> waiting.future().completeExceptionally(gone));
      }
      ended();
    }

    /** The next batch. Empty if nothing is queued or the limit of calls in flight is reached. */
    private List<Waiting> next() {
      List<Waiting> group = new ArrayList<>();
      if (calls == MAX_CALLS) {
        return group;
      }
      int bytes = 0;
      while (!queue.isEmpty() && group.size() < MAX_COMMANDS) {
        bytes += queue.element().command().getSerializedSize();
        if (bytes > MAX_CALL_BYTES && !group.isEmpty()) {
          break;
        }
        group.add(queue.remove());
      }
      if (!group.isEmpty()) {
        calls++;
      }
      return group;
    }

    private void send(List<Waiting> group) {
      if (group.isEmpty()) {
        return;
      }
      ProposeRequest.Builder request = ProposeRequest.newBuilder();
      group.forEach(waiting -> request.addCommands(waiting.command()));
      Responses responses = new Responses(this, group);
      try {
        stream.send(request.build(), responses);
      } catch (RuntimeException e) {
        // The channel is shut down, for instance.
        responses.onError(e);
      }
    }
  }

  /** Receives the results of one call. Each identifies its command by its position in the batch. */
  private static final class Responses implements StreamObserver<ProposeResponse> {
    private final Lane lane;
    private final List<Waiting> group;

    Responses(Lane lane, List<Waiting> group) {
      this.lane = lane;
      this.group = group;
    }

    @Override
    public void onNext(ProposeResponse response) {
      for (ProposeAnswer result : response.getAnswersList()) {
        CompletableFuture<Committed> future = group.get(result.getPlace()).future();
        TrivetException rejection = rejection(result);
        if (rejection == null) {
          future.complete(new Committed(result.getIndex(), result.getOutcome()));
        } else {
          future.completeExceptionally(rejection);
        }
      }
    }

    @Override
    public void onError(Throwable failure) {
      TrivetException there = PeerErrors.thrownThere(failure);
      fail(there == null ? onTheWay(failure) : there);
      lane.failed();
    }

    @Override
    public void onCompleted() {
      if (!group.stream().allMatch(waiting -> waiting.future().isDone())) {
        fail(ErrorCode.OUTCOME_UNKNOWN.exception("the leader's response has a gap"));
      }
      lane.ended();
    }

    private void fail(TrivetException failure) {
      group.forEach(waiting -> waiting.future().completeExceptionally(failure));
    }

    private static @Nullable TrivetException rejection(ProposeAnswer result) {
      return result.getError().isEmpty()
          ? null
          : PeerErrors.named(result.getError(), result.getMessage());
    }

    private static TrivetException onTheWay(Throwable failure) {
      ErrorCode code =
          Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED
              ? ErrorCode.DEADLINE_EXCEEDED
              : ErrorCode.OUTCOME_UNKNOWN;
      return code.exception(
          "the leader's response did not arrive: " + failure.getMessage(), failure);
    }
  }
}
