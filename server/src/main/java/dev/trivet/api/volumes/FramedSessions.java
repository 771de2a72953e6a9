package dev.trivet.api.volumes;

import static java.util.Objects.requireNonNull;

import com.google.common.base.CaseFormat;
import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.api.frames.ConnectionHandler;
import dev.trivet.api.frames.FrameCall;
import dev.trivet.api.frames.FrameRouter;
import dev.trivet.api.metrics.FrameMetrics;
import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.api.metrics.RequestTargets;
import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.SessionFrames;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.peer.frames.FrameStream;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.sessions.MountSessionsGrpc;
import dev.trivet.proto.sharing.ReadSharedRequest;
import dev.trivet.proto.sharing.ReadSharedResponse;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the connections of sessions ({@link SessionFrames}). Their calls go to the methods of the
 * gRPC services, in the context of the connection's caller, so both have the same rules and checks.
 * Thread-safe.
 */
public final class FramedSessions {
  /** Half of a port's framed connections. Further mounts use gRPC. */
  private static final int MAX_CONNECTIONS = 256;

  /** Of the requests and responses of all connections. */
  private static final int MAX_BYTES = 32 << 20;

  /** A method of a service. It must not block, and responds on any thread. */
  record Method<Q, A>(Q prototype, BiConsumer<Q, StreamObserver<A>> call, FrameMetrics metrics) {}

  final MountFeeds feeds;
  final RequestTargets targets;
  final Semaphore memory = new Semaphore(MAX_BYTES);
  private final Semaphore connections = new Semaphore(MAX_CONNECTIONS);
  private final RequestMetrics metrics;

  /** By frame type. Not changed after the constructor. */
  private final Map<Integer, Method<?, ?>> methods = new HashMap<>();

  public FramedSessions(
      VolumesGrpc.AsyncService volumes,
      SharedMountsService mounts,
      MountSessionsService sessions,
      RequestMetrics metrics) {
    this.feeds = mounts.feeds();
    this.targets = new RequestTargets(feeds.store);
    this.metrics = metrics;
    add(VolumesGrpc.getMutateMethod(), volumes::mutate);
    add(VolumesGrpc.getGetVolumeMethod(), aside(volumes::getVolume));
    add(VolumesGrpc.getLookupMethod(), aside(volumes::lookup));
    add(VolumesGrpc.getGetAttributesMethod(), aside(volumes::getAttributes));
    add(VolumesGrpc.getGetXattrsMethod(), aside(volumes::getXattrs));
    add(VolumesGrpc.getReadDirectoryMethod(), aside(volumes::readDirectory));
    add(VolumesGrpc.getSeekMethod(), aside(volumes::seek));
    add(SharedMountsGrpc.getFollowChangesMethod(), aside(mounts::followChanges));
    add(SharedMountsGrpc.getReadSharedMethod(), (read, observer) -> read(mounts, read, observer));
    add(SharedMountsGrpc.getUpdateMountMethod(), mounts::updateMount);
    add(MountSessionsGrpc.getRequestLocksMethod(), sessions::requestLocks);
  }

  private <Q, A> void add(MethodDescriptor<Q, A> method, BiConsumer<Q, StreamObserver<A>> call) {
    String name =
        CaseFormat.UPPER_CAMEL.to(
            CaseFormat.LOWER_UNDERSCORE, requireNonNull(method.getBareMethodName()));
    methods.put(
        SessionFrames.typeOf(method),
        new Method<>(
            requireNonNull(
                ((PrototypeMarshaller<Q>) method.getRequestMarshaller()).getMessagePrototype()),
            call,
            metrics.frames(name)));
  }

  /** For a method that may block. */
  private static <Q, A> BiConsumer<Q, StreamObserver<A>> aside(
      BiConsumer<Q, StreamObserver<A>> call) {
    return (request, observer) ->
        Thread.startVirtualThread(
            Context.current()
                .wrap(() -> {
                  try {
                    call.accept(request, observer);
                  } catch (RuntimeException e) {
                    observer.onError(e);
                  }
                }));
  }

  private static void read(
      SharedMountsService mounts,
      ReadSharedRequest request,
      StreamObserver<ReadSharedResponse> observer) {
    ReadSharedResponse response = mounts.readAtOnce(request);
    if (response == null) {
      aside(mounts::readShared).accept(request, observer);
    } else {
      observer.onNext(response);
    }
  }

  @Nullable Method<?, ?> method(int type) {
    return methods.get(type);
  }

  /** Adds the frame that opens a session's connection. */
  public void register(FrameRouter router) {
    router.registerPerConnection(List.of(SessionFrames.OPEN), Opening::new);
  }

  /** Serves a connection until it ends. Blocks. */
  public void serve(ConnectionCaller caller, FrameStream stream) throws IOException {
    Context.CancellableContext context = caller.newContext().withCancellation();
    Context previous = context.attach();
    try (ServedSession session = new ServedSession(this, caller, stream)) {
      session.serve();
    } finally {
      context.detachAndCancel(previous, null);
    }
  }

  private final class Opening implements ConnectionHandler {
    private @Nullable ConnectionCaller caller;

    @Override
    public ByteBuffer handle(int type, FrameCall call) {
      if (!connections.tryAcquire()) {
        throw ErrorCode.TOO_MANY_REQUESTS.exception(
            "the node has too many connections of sessions");
      }
      caller = call.caller();
      return ByteBuffer.allocate(0);
    }

    @Override
    public FrameService.@Nullable StreamHandler successor() {
      ConnectionCaller opener = caller;
      return opener == null ? null : stream -> serve(opener, stream);
    }

    @Override
    public void close() {
      connections.release(caller == null ? 0 : 1);
    }
  }
}
