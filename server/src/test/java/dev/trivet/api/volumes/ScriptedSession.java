package dev.trivet.api.volumes;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.trivet.api.auth.Authentication;
import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.api.space.SpaceMonitor;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.filelocks.LeaderLocks;
import dev.trivet.frames.MessageReader;
import dev.trivet.frames.SessionFrames;
import dev.trivet.peer.frames.FrameStream;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.replicate.propose.CommandGate;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.Store;
import dev.trivet.watch.MountSignals;
import io.grpc.Attributes;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves given frames with the real services and state machine, without a socket. The shared volume
 * has the sessions 1 and 2. No extent can be read.
 */
final class ScriptedSession implements CommandLog, AutoCloseable {
  record Frame(int type, ByteBuffer payload) {}

  final FramedSessions node;

  /** What the node has sent. */
  final List<MessageReader.Message> responses = new ArrayList<>();

  /** What each mutation waits for before it is proposed. */
  Supplier<CompletableFuture<Void>> beforeMutation = () -> completedFuture(null);

  /** For how long the node would have waited for more frames. */
  long timeoutNanos;

  private final Store store = new MemoryDisk().open();
  private final StateMachine machine = new StateMachine(store, _ -> true);
  private final Authentication users =
      new Authentication(
          new TokenKind.Simple(),
          machine::access,
          this,
          store,
          new SteadyClock(),
          InstantSource.system());
  private final SpaceMonitor space = new SpaceMonitor(DiskSpace.UNKNOWN, List::of);
  private final CommandGate gate = new CommandGate(() -> FeatureLevel.VERSION_0_6, 0);
  private final int budgetBytes;

  ScriptedSession() {
    var _ = propose(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_6));
    String open = "open_session { volume: 'v' ttl_millis: 9000 can_share: true %s }";
    for (String command :
        List.of(
            "create_volume { name: 'v' shared: true }",
            open.formatted("session_id: 1 can_report_locks: true"),
            open.formatted("session_id: 2 can_report_locks: true"))) {
      var _ = Calls.accepted(propose(parse(command, Command.class)).join());
    }
    SharedMountsService mounts =
        new SharedMountsService(this, store, new MountSignals(), users.guard());
    LeaderLocks locks = new LeaderLocks(this, store, () -> 0);
    VolumesService volumes =
        new VolumesService(
            this,
            store,
            noExtents(),
            space,
            new Random(1),
            users.guard(),
            () -> FeatureLevel.VERSION_0_6);
    node =
        new FramedSessions(
            volumes, mounts, new MountSessionsService(mounts, locks), new RequestMetrics());
    budgetBytes = node.memory.availablePermits();
  }

  private static ExtentStorage noExtents() {
    InvocationHandler failing =
        (_, _, _) -> {
          throw ErrorCode.EXTENT_UNAVAILABLE.exception();
        };
    Class<?>[] types = {ExtentStorage.class};
    return (ExtentStorage)
        Proxy.newProxyInstance(ExtentStorage.class.getClassLoader(), types, failing);
  }

  static <M extends Message> M parse(String text, Class<M> type) {
    try {
      return TextFormat.parse(text, type);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  static List<Frame> frames(int type, long number, byte[] message) {
    List<Frame> frames = new ArrayList<>();
    SessionFrames.write(
        type,
        number,
        ByteBuffer.wrap(message),
        (each, parts) -> frames.add(new Frame(each, joined(parts))));
    return frames;
  }

  private static ByteBuffer joined(ByteBuffer... parts) {
    ByteBuffer all =
        ByteBuffer.allocate(Arrays.stream(parts).mapToInt(ByteBuffer::remaining).sum());
    Arrays.stream(parts).forEach(part -> all.put(part.duplicate()));
    return all.flip();
  }

  /** How much of the node's memory for sessions is in use. */
  int usedBytes() {
    return budgetBytes - node.memory.availablePermits();
  }

  /** Serves a connection, which the client closes when the node waits for more frames. */
  void serve(List<Frame> frames) {
    try {
      node.serve(new ConnectionCaller(users.guard(), "", Attributes.EMPTY), new Script(frames));
    } catch (EOFException _) {
      // The script has ended.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private final class Script implements FrameStream {
    private final Deque<Frame> input;
    private final MessageReader output = new MessageReader();
    private int type;
    private boolean isAwaited;

    Script(List<Frame> frames) {
      this.input = new ArrayDeque<>(frames);
    }

    @Override
    public @Nullable ByteBuffer poll() throws EOFException {
      if (isAwaited) {
        throw new EOFException();
      }
      Frame next = input.poll();
      type = next == null ? 0 : next.type();
      return next == null ? null : next.payload().duplicate();
    }

    @Override
    public int type() {
      return type;
    }

    @Override
    public void add(int sent, ByteBuffer... parts) {
      MessageReader.Message message = output.add(sent, joined(parts));
      if (message != null) {
        responses.add(message);
      }
    }

    @Override
    public void flush() {}

    @Override
    public void await(long nanos) {
      timeoutNanos = nanos;
      isAwaited = true;
    }

    @Override
    public void wakeUp() {}
  }

  @Override
  public CompletableFuture<Committed> propose(Command command) {
    CompletableFuture<Void> turn =
        command.hasMutateVolume() ? beforeMutation.get() : completedFuture(null);
    return turn.thenCompose(_ -> gate.admit(command, this::readBarrier, this::apply));
  }

  private synchronized CompletableFuture<Committed> apply(Command command) {
    LogPosition next = new LogPosition(1, appliedIndex() + 1);
    Outcome outcome = machine.apply(next, 1_000_000, List.of(command)).outcomes().getFirst();
    return completedFuture(new Committed(next.index(), outcome));
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    return completedFuture(appliedIndex());
  }

  @Override
  public CompletableFuture<Long> confirmLeadership() {
    return readBarrier();
  }

  @Override
  public Leadership leadership() {
    return new Leadership(1, null, true);
  }

  @Override
  public long committedIndex() {
    return appliedIndex();
  }

  @Override
  public long appliedIndex() {
    return store.applied().index();
  }

  @Override
  public void close() {
    users.close();
  }
}
