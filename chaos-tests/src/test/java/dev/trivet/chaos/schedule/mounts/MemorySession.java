package dev.trivet.chaos.schedule.mounts;

import static dev.trivet.chaos.schedule.Run.atomically;
import static java.util.Objects.requireNonNull;

import dev.trivet.api.edge.Statuses;
import dev.trivet.api.volumes.SharedMountsService;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.internal.session.Cluster;
import dev.trivet.proto.api.AttributesResponse;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.api.GetAttributesRequest;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.VolumeQueries;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A mount's session on a {@link MemoryNode}. A request is one step on the calling thread, unless it
 * waits for news. Polls and reads are served by the real {@link SharedMountsService}.
 */
final class MemorySession implements Cluster {
  private static final ClusterSpace SPACE =
      ClusterSpace.newBuilder().setTotalBytes(1L << 40).setAvailableBytes(1L << 40).build();

  private final World world;
  private final MemoryNode node;
  private final SessionRecord session;
  private long lastMutation;
  private volatile boolean isOver;

  MemorySession(World world, long id) {
    this.world = world;
    this.node = world.node;
    OpenSession.Builder open =
        OpenSession.newBuilder()
            .setVolume(World.VOLUME)
            .setSessionId(id)
            .setTtlMillis(60_000)
            .setCanShare(true)
            .setCanDelegate(true);
    this.session =
        request(() -> node.accept(Command.newBuilder().setOpenSession(open))).getSession();
  }

  /** Ends the session here, without telling the node. */
  void abandon() {
    isOver = true;
  }

  void close() {
    abandon();
    CloseSession.Builder close = CloseSession.newBuilder().setSessionId(sessionId());
    Command command = Command.newBuilder().setCloseSession(close).build();
    while (Journals.isWaiting(atomically(() -> node.apply(command)))) {
      world.closeSealedJournals();
    }
  }

  /** Repeats what a real session repeats. */
  private <T> T request(Supplier<T> step) {
    while (!isOver) {
      world.travel();
      try {
        T response = atomically(step);
        world.travel();
        return response;
      } catch (TrivetException e) {
        if (!SessionRetries.isRetried(e.code())) {
          throw e;
        }
        world.closeSealedJournals();
        World.pause(10);
      }
    }
    throw ErrorCode.SESSION_EXPIRED.exception();
  }

  @Override
  @SuppressWarnings("unchecked") // The request's type determines the response's.
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
    return (A) request(() -> serve(requireNonNull(request)));
  }

  private Object serve(Object request) {
    return switch (request) {
      case FollowChangesRequest poll -> invoke(world.service::followChanges, poll);
      case ReadSharedRequest read -> invoke(world.service::readShared, read);
      case MountUpdate update ->
          node.accept(Command.newBuilder().setUpdateMount(update)).getMountUpdate();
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

      @Override
      public void onNext(A next) {
        value = next;
      }

      @Override
      public void onError(Throwable failure) {
        throw Statuses.classify(failure);
      }

      @Override
      public void onCompleted() {}
    }
    Response response = new Response();
    method.accept(request, response);
    return requireNonNull(response.value);
  }

  @Override
  public MutateResponse mutate(MutateRequest.Builder request) {
    long sequence = ++lastMutation;
    return request(() -> commit(request, sequence));
  }

  private MutateResponse commit(MutateRequest.Builder request, long sequence) {
    MutateVolume.Builder mutation =
        MutateVolume.newBuilder()
            .setSessionId(sessionId())
            .setSequence(sequence)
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
            .setSpace(SPACE);
    if (result.hasOwnChange()) {
      response.setOwnChange(result.getOwnChange());
    }
    if (result.hasJournal()) {
      response.setJournal(result.getJournal());
    }
    return response.build();
  }

  @Override
  public WriteExtentResponse upload(List<ByteBuffer> content) {
    return request(() -> node.upload(content));
  }

  @Override
  public int read(long inode, long offset, ByteBuffer target) {
    ByteBuffer content = request(() -> node.content(world.volume, inode));
    int start = (int) Math.min(offset, content.limit());
    int count = Math.min(content.limit() - start, target.remaining());
    target.put(content.slice(start, count));
    return count;
  }

  @Override
  public VolumeResponse volume(boolean waits) {
    VolumeRecord volume = request(() -> node.read(rows -> VolumeQueries.volumeOf(rows, session)));
    return VolumeResponse.newBuilder().setVolume(volume).setSpace(SPACE).build();
  }

  @Override
  public long seek(long inode, long offset, boolean wantsHole) {
    throw new AssertionError("no scenario has looked for holes yet");
  }

  @Override
  public void changed(List<Long> inodes, long logIndex) {
    // Every read sees the latest state.
  }

  @Override
  public void fence(RuntimeException cause) {
    if (!isOver) {
      world.fail(new AssertionError("mount " + sessionId() + " is fenced", cause));
    }
  }

  @Override
  public long sessionId() {
    return session.getSessionId();
  }

  @Override
  public String volumeName() {
    return World.VOLUME;
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public int featureLevel() {
    return World.FEATURE_LEVEL;
  }

  @Override
  public long nanoTime() {
    return System.nanoTime();
  }

  @Override
  public boolean isClosing() {
    return isOver;
  }

  @Override
  public boolean isOver() {
    return isOver;
  }
}
