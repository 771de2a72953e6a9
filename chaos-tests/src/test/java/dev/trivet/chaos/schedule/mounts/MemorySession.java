package dev.trivet.chaos.schedule.mounts;

import static dev.trivet.chaos.schedule.Run.atomically;
import static java.util.Objects.requireNonNull;

import dev.trivet.client.internal.session.SessionConnection;
import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.session.Cluster;
import dev.trivet.proto.api.MutateRequest;
import dev.trivet.proto.api.MutateResponse;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.RenewSession;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.sessions.Acknowledgement;
import dev.trivet.proto.sessions.AcknowledgementResponse;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.volumes.VolumeView;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One process's session on the {@link World}'s leader. A call without a connection is one step on
 * the calling thread, unless it waits for news. Calls that a node would serve on a virtual thread
 * never use the connection, because those threads are not controlled.
 */
final class MemorySession implements Cluster {
  static final String CHAINED = "a mutation that follows one in flight";

  private static final long ATTEMPT_NANOS = TimeUnit.SECONDS.toNanos(4);

  enum Protocol {
    FRAMES,
    GRPC,
    /** gRPC, in a session that cannot report locks, as those of 0.4.0. */
    OLD
  }

  private record Open(MemoryLink link, SessionConnection connection) {}

  final Protocol protocol;

  /** The process's numbers for mutations and updates are higher than this. */
  final long base;

  private final World world;
  private final long id;
  private final AtomicLong lastMutation;
  private volatile @Nullable Open open;
  private volatile boolean isCutOff;
  private volatile boolean isOver;

  MemorySession(World world, long id, Protocol protocol, long base) {
    this.world = world;
    this.id = id;
    this.protocol = protocol;
    this.base = base;
    this.lastMutation = new AtomicLong(base);
  }

  Command.Builder opening() {
    OpenSession.Builder opening =
        OpenSession.newBuilder()
            .setVolume(World.VOLUME)
            .setSessionId(id)
            .setTtlMillis(60_000)
            .setLease(World.LEASE)
            .setCanShare(true)
            .setCanDelegate(true)
            .setCanReportLocks(protocol != Protocol.OLD);
    return Command.newBuilder().setOpenSession(opening);
  }

  Command.Builder renewal() {
    RenewSession.Builder renewal =
        RenewSession.newBuilder()
            .setSessionId(id)
            .setLease(World.LEASE)
            .setCanDelegate(true)
            .setCanReportLocks(protocol != Protocol.OLD);
    return Command.newBuilder().setRenewSession(renewal);
  }

  /** Ends the session here, without telling the node. */
  void abandon() {
    isOver = true;
    disconnect();
  }

  /** The next call goes to the current leader. */
  void disconnect() {
    Open present = open;
    if (present != null) {
      present.link().cut();
    }
  }

  /** While it is cut off, the mount sends nothing. */
  void setCutOff(boolean isCutOff) {
    this.isCutOff = isCutOff;
    disconnect();
  }

  void close() {
    abandon();
    CloseSession.Builder close = CloseSession.newBuilder().setSessionId(id);
    Command command = Command.newBuilder().setCloseSession(close).build();
    while (Journals.isWaiting(atomically(() -> world.node().apply(command)))) {
      world.closeSealedJournals();
    }
  }

  /** Repeats what a real session repeats. */
  private <T> T retry(Supplier<T> attempt) {
    while (!isOver) {
      if (isCutOff) {
        World.pause(50);
        continue;
      }
      try {
        return attempt.get();
      } catch (TrivetException e) {
        if (!SessionRetries.isRetried(e.code())) {
          throw e;
        }
        if (e.code() == ErrorCode.NO_LEADER) {
          disconnect();
        }
        world.closeSealedJournals();
        World.pause(10);
      }
    }
    throw ErrorCode.SESSION_EXPIRED.exception();
  }

  private <T> T exchange(Supplier<T> step) {
    world.travel();
    T response = atomically(step);
    world.travel();
    if (world.isFaultDue()) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception("the response is lost");
    }
    return response;
  }

  private <T> T request(Supplier<T> step) {
    return retry(() -> exchange(step));
  }

  @Override
  public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
    return retry(() -> attempt(method, request));
  }

  @SuppressWarnings("unchecked") // The request's type determines the response's.
  private <Q, A> A attempt(MethodDescriptor<Q, A> method, Q request) {
    Object message = requireNonNull(request);
    world.sent(message);
    if (protocol == Protocol.FRAMES) {
      long deadline = System.nanoTime() + ATTEMPT_NANOS;
      if (message instanceof FollowChangesRequest poll && poll.hasAcknowledged()) {
        return (A) connection().nextFeed(poll, deadline);
      }
      if (message instanceof Acknowledgement position
          && connection().acknowledge(position.getPosition(), position.getPartlySeen())) {
        return (A) AcknowledgementResponse.getDefaultInstance();
      }
      if (message instanceof MutateRequest
          || message instanceof LocksRequest
          || message instanceof MountUpdate) {
        return connection().begin(method, request, deadline).get();
      }
    }
    return (A) exchange(() -> world.leader().call(message));
  }

  private synchronized SessionConnection connection() {
    Open present = open;
    if (present != null && present.connection().isOpen()) {
      return present.connection();
    }
    MemoryLink link = new MemoryLink(world);
    SessionConnection connection = new SessionConnection(link.mountEnd);
    open = new Open(link, connection);
    world.leader().accept(link);
    Thread.ofPlatform()
        .name("volume-connection")
        .start(() -> connection.receiveUntilClosed(() -> {}));
    if (isOver || isCutOff) {
      link.cut();
    }
    return connection;
  }

  @Override
  public MutateResponse mutate(MutateRequest.Builder request) {
    return call(VolumesGrpc.getMutateMethod(), numbered(request));
  }

  @Override
  public boolean canBeginMutation() {
    return open != null;
  }

  @Override
  public Supplier<MutateResponse> beginMutation(MutateRequest.Builder builder, boolean follows) {
    world.reachIf(follows, CHAINED);
    var method = VolumesGrpc.getMutateMethod();
    MutateRequest request = numbered(builder.setFollows(follows ? lastMutation.get() : 0));
    Queue<Supplier<MutateResponse>> begun = new ArrayDeque<>();
    begun.add(
        requireNonNull(open)
            .connection()
            .begin(method, request, System.nanoTime() + ATTEMPT_NANOS));
    return () -> retry(() -> begun.isEmpty() ? attempt(method, request) : begun.remove().get());
  }

  private MutateRequest numbered(MutateRequest.Builder request) {
    return request.setSessionId(id).setSequence(lastMutation.incrementAndGet()).build();
  }

  @Override
  public WriteExtentResponse upload(List<ByteBuffer> content) {
    return request(() -> world.node().upload(content));
  }

  @Override
  public int read(long inode, long offset, ByteBuffer target) {
    ByteBuffer content = request(() -> world.node().content(world.volume, inode));
    int start = (int) Math.min(offset, content.limit());
    int count = Math.min(content.limit() - start, target.remaining());
    target.put(content.slice(start, count));
    return count;
  }

  @Override
  public VolumeResponse volume(boolean waits) {
    VolumeRecord volume =
        request(() -> world.node().read(rows -> VolumeView.requireVolume(rows, World.VOLUME)));
    return VolumeResponse.newBuilder().setVolume(volume).setSpace(World.SPACE).build();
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
    return id;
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
  public boolean isOver() {
    return isOver;
  }
}
