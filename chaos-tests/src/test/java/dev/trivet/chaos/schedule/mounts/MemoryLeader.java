package dev.trivet.chaos.schedule.mounts;

import static dev.trivet.chaos.schedule.Run.atomically;
import static java.util.Objects.requireNonNull;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.api.volumes.FramedSessions;
import dev.trivet.api.volumes.MountSessionsService;
import dev.trivet.api.volumes.SharedMountsService;
import dev.trivet.filelocks.LeaderLocks;
import dev.trivet.filelocks.LockDecisions;
import dev.trivet.proto.api.AttributesResponse;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.sessions.Acknowledgement;
import dev.trivet.proto.sessions.LockTurn;
import dev.trivet.proto.sessions.LocksDecision;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.state.volumes.VolumeQueries;
import io.grpc.stub.StreamObserver;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The real services for shared mounts, for one term. After the next election it goes on serving
 * from its old rows and its locks, and passes mutations to its successor.
 */
final class MemoryLeader {
  static final String DEPOSED_GRANT = "a grant by a deposed leader";
  static final String UNREPORTED = "a request before the last report";

  final MemoryNode node;

  private final World world;
  private final AuthInterceptor guard;
  private final SharedMountsService mounts;
  private final MountSessionsService sessions;
  private final FramedSessions framed;

  MemoryLeader(World world, MemoryNode node, AuthInterceptor guard) {
    this.world = world;
    this.node = node;
    this.guard = guard;
    this.mounts = new SharedMountsService(node, node.store, node.signals, guard);
    LeaderLocks locks = new LeaderLocks(node, node.store, () -> System.nanoTime());
    this.sessions = new MountSessionsService(mounts, new ObservedLocks(locks));
    this.framed = new FramedSessions(new Mutations(), mounts, sessions, new RequestMetrics());
  }

  /** Starts the thread that serves a connection. */
  void accept(MemoryLink link) {
    ConnectionCaller caller =
        atomically(() -> new ConnectionCaller(guard, "", io.grpc.Attributes.EMPTY));
    Thread.ofPlatform().name("served-session").start(() -> serve(caller, link));
  }

  private void serve(ConnectionCaller caller, MemoryLink link) {
    try {
      framed.serve(caller, link.nodeEnd);
    } catch (EOFException _) {
      // The link was cut.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Serves a call as gRPC would. Must be called inside {@code atomically}. */
  Object call(Object request) {
    return switch (request) {
      case MutateRequest mutation -> commit(mutation);
      case FollowChangesRequest poll -> invoke(mounts::followChanges, poll);
      case ReadSharedRequest read -> invoke(mounts::readShared, read);
      case MountUpdate update -> invoke(mounts::updateMount, update);
      case LocksRequest locks -> invoke(sessions::requestLocks, locks);
      case Acknowledgement position -> invoke(sessions::acknowledge, position);
      case GetAttributesRequest get -> {
        Attributes stored =
            node.read(rows -> VolumeQueries.attributes(rows, world.volume, get.getInode()));
        yield AttributesResponse.newBuilder().setAttributes(stored).build();
      }
      default -> throw new AssertionError("no scenario has sent a " + request.getClass() + " yet");
    };
  }

  private static <Q, A> A invoke(BiConsumer<Q, StreamObserver<A>> method, Q request) {
    class Response implements StreamObserver<A> {
      @Nullable A value;
      @Nullable Throwable failure;

      @Override
      public void onNext(A next) {
        value = next;
      }

      @Override
      public void onError(Throwable cause) {
        failure = cause;
      }

      @Override
      public void onCompleted() {}
    }
    Response response = new Response();
    method.accept(request, response);
    if (response.failure != null) {
      throw Statuses.classify(response.failure);
    }
    return requireNonNull(response.value);
  }

  private MutateResponse commit(MutateRequest request) {
    MutateVolume.Builder mutation =
        MutateVolume.newBuilder()
            .setSessionId(request.getSessionId())
            .setSequence(request.getSequence())
            .setFollows(request.getFollows())
            .addAllOperations(request.getOperationsList())
            .setUploadBeganMillis(request.getUploadBeganMillis());
    if (request.hasCheckpoint()) {
      mutation.setCheckpoint(request.getCheckpoint());
    }
    if (request.getCheckpoint().getOpen()) {
      mutation.setVoters(world.holders.voters());
    }
    MutateResult result = node.accept(Command.newBuilder().setMutateVolume(mutation)).getMutate();
    MutateResponse.Builder response =
        MutateResponse.newBuilder()
            .addAllResults(result.getResultsList())
            .setLogIndex(node.appliedIndex())
            .setSpace(World.SPACE);
    if (result.hasOwnChange()) {
      response.setOwnChange(result.getOwnChange());
    }
    if (result.hasJournal()) {
      response.setJournal(result.getJournal());
    }
    return response.build();
  }

  /** Half of them are committed by a thread of their own, and so may overtake each other. */
  private final class Mutations implements VolumesGrpc.AsyncService {
    @Override
    public void mutate(MutateRequest request, StreamObserver<MutateResponse> observer) {
      Runnable apply =
          () -> Calls.answer(observer, () -> atomically(() -> world.leader().commit(request)));
      if (world.random.nextBoolean()) {
        apply.run();
      } else {
        Thread.ofPlatform().name("apply").start(apply);
      }
    }
  }

  /** Notes the situations that have occurred. */
  private final class ObservedLocks implements LockDecisions {
    private final LeaderLocks locks;

    ObservedLocks(LeaderLocks locks) {
      this.locks = locks;
    }

    @Override
    public CompletableFuture<LocksDecision> decide(LocksRequest request) {
      CompletableFuture<LocksDecision> decision = locks.decide(request);
      if (!decision.isCompletedExceptionally()) {
        LocksResponse response = decision.resultNow().getResponse();
        LockUpdate update = request.getUpdate();
        world.reachIf(response.getStatus() == LocksResponse.Status.RECOVERING, UNREPORTED);
        world.reachIf(
            node.isDeposed()
                && response.getStatus() == LocksResponse.Status.DECIDED
                && !response.getResult().hasConflict()
                && update.getRangesCount() > 0
                && !update.getIsHeld(),
            DEPOSED_GRANT);
      }
      return decision;
    }

    @Override
    public CompletableFuture<LockTurn> awaitTurn(LocksRequest request) {
      return locks.awaitTurn(request);
    }
  }
}
