package dev.trivet.replicate.propose;

import dev.trivet.peer.Member;
import dev.trivet.peer.NetworkLoops;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.PeersGrpc;
import dev.trivet.proto.peer.ProposeRequest;
import dev.trivet.proto.peer.ProposeResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A follower's long-lived stream of command batches to one leader; starting an RPC per batch would
 * cost more than the batch. If the stream fails, all batches in flight fail and the next batch
 * opens a new stream. Thread-safe.
 */
final class ProposeStream {
  private static final long CALL_SECONDS = 10;

  private final PeerNetwork peers;
  private final LeaderCallContexts leaderCallContexts;
  private final Member leader;
  private @Nullable Open open;

  ProposeStream(PeerNetwork peers, LeaderCallContexts leaderCallContexts, Member leader) {
    this.peers = peers;
    this.leaderCallContexts = leaderCallContexts;
    this.leader = leader;
  }

  /**
   * Sends a batch.
   *
   * @param results completed once every command has a result, or failed; possibly before this
   *     returns
   */
  void send(ProposeRequest group, StreamObserver<ProposeResponse> results) {
    Open stream = stream();
    while (!stream.send(group, new Group(group, results))) {
      // The stream ended before it accepted the batch.
      ended(stream);
      stream = stream();
    }
  }

  private synchronized Open stream() {
    if (open == null) {
      open = new Open();
    }
    return open;
  }

  private PeersGrpc.PeersStub stub() {
    // Response handlers never block, and most of them respond to a client of that loop.
    return PeersGrpc.newStub(peers.channel(leader)).withExecutor(NetworkLoops.one());
  }

  private synchronized void ended(Open stream) {
    if (open == stream) {
      open = null;
    }
  }

  /** One batch of commands. */
  private static final class Group {
    final StreamObserver<ProposeResponse> results;
    final long sentNanos = System.nanoTime();
    int unanswered;

    Group(ProposeRequest request, StreamObserver<ProposeResponse> results) {
      this.results = results;
      this.unanswered = request.getCommandsCount();
    }
  }

  /** One stream, from its first batch until it ends. */
  private final class Open implements StreamObserver<ProposeResponse> {
    /** The batches in flight by number, oldest first. */
    private final Map<Long, Group> groups = new LinkedHashMap<>();

    private long last;
    private @Nullable StreamObserver<ProposeRequest> requests;
    private boolean isOver;
    private boolean isWatched;

    /** Returns false if the stream has ended and did not accept the batch. */
    synchronized boolean send(ProposeRequest request, Group group) {
      if (isOver) {
        return false;
      }
      groups.put(++last, group);
      watch(CALL_SECONDS * 1_000);
      write(request.toBuilder().setGroup(last).build());
      return true;
    }

    private void write(ProposeRequest request) {
      try {
        if (requests == null) {
          leaderCallContexts.of(leader).run(() -> requests = stub().proposeMany(this));
        }
        if (requests != null) {
          requests.onNext(request);
        }
      } catch (RuntimeException e) {
        // The channel is shut down, for instance, or the stream ended just now.
        onError(e);
      }
    }

    /** Schedules the timeout that fails the batches in flight if the leader does not respond. */
    private void watch(long millis) {
      if (!isWatched) {
        isWatched = true;
        var _ = NetworkLoops.one().schedule(this::look, millis, TimeUnit.MILLISECONDS);
      }
    }

    private void look() {
      synchronized (this) {
        isWatched = false;
        if (groups.isEmpty()) {
          return;
        }
        long oldest = groups.values().iterator().next().sentNanos;
        long left =
            TimeUnit.SECONDS.toMillis(CALL_SECONDS)
                - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - oldest);
        if (left > 0) {
          watch(left);
          return;
        }
        if (requests != null) {
          requests.onError(Status.DEADLINE_EXCEEDED.asRuntimeException());
        }
      }
      onError(Status.DEADLINE_EXCEEDED.withDescription("no response").asRuntimeException());
    }

    @Override
    public void onNext(ProposeResponse response) {
      Group group;
      boolean isLast;
      synchronized (this) {
        group = groups.get(response.getGroup());
        if (group == null) {
          return;
        }
        group.unanswered -= response.getAnswersCount();
        isLast = group.unanswered <= 0;
        if (isLast) {
          groups.remove(response.getGroup());
        }
      }
      group.results.onNext(response);
      if (isLast) {
        group.results.onCompleted();
      }
    }

    /** May be called during a send, so the waiters are notified later, on the event loop. */
    @Override
    public void onError(Throwable failure) {
      synchronized (this) {
        isOver = true;
      }
      NetworkLoops.one().execute(() -> lose(failure));
    }

    private void lose(Throwable failure) {
      List<Group> lost;
      synchronized (this) {
        lost = new ArrayList<>(groups.values());
        groups.clear();
      }
      ended(this);
      lost.forEach(group -> group.results.onError(failure));
    }

    @Override
    public void onCompleted() {
      onError(new StatusRuntimeException(Status.UNAVAILABLE.withDescription("the stream ended")));
    }
  }
}
