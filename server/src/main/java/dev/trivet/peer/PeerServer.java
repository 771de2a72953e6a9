package dev.trivet.peer;

import com.google.common.util.concurrent.MoreExecutors;
import dev.trivet.peer.frames.FrameConnections;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.peer.frames.MessageStream;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsContexts;
import dev.trivet.proto.peer.LeasesGrpc;
import dev.trivet.proto.peer.PeersGrpc;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerCredentials;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollServerSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The peer port, with services that require the handshake and services open to non-members.
 *
 * <p>Calls of {@code Peers} and {@code Leases} never block and run on the event loops, because
 * waking another thread costs more than most of them. All others run on threads named {@code
 * peer-call}.
 */
public final class PeerServer implements AutoCloseable {
  private static final int MAX_CALLS_PER_CONNECTION = 32_768;
  private static final long CLOSE_SECONDS = 2;
  private static final long HANDSHAKE_SECONDS = 10;
  private static final Set<String> PROMPT = Set.of(PeersGrpc.SERVICE_NAME, LeasesGrpc.SERVICE_NAME);

  /** Netty's default of 64 KiB takes five system calls for one frame of an extent. */
  private static final int MAX_READ_BYTES = 256 << 10;

  private final Server server;
  private final ExecutorService calls;

  private final @Nullable FrameConnections frames;

  /**
   * What a port needs to serve framed connections of members too.
   *
   * @param connections creates the handler of each connection
   * @param negotiation returns credentials that add TLS and tell frames from gRPC; the caller
   *     supplies it because only one package may use gRPC's internal API
   */
  public record Framed(
      Supplier<FrameService.Requests> connections,
      BiFunction<FrameConnections, PeerTrust, ServerCredentials> negotiation) {}

  private PeerServer(Server server, ExecutorService calls, @Nullable FrameConnections frames) {
    this.frames = frames;
    this.server = server;
    this.calls = calls;
  }

  /**
   * Opens the port.
   *
   * @param address where to listen
   * @param trust the credentials required of every caller
   * @param guarded services for members only
   * @param open services for nodes that are not members yet
   * @throws IOException if the address cannot be bound
   */
  public static PeerServer start(
      InetSocketAddress address,
      PeerTrust trust,
      String clusterId,
      Member self,
      List<BindableService> guarded,
      List<BindableService> open)
      throws IOException {
    return start(address, trust, clusterId, self, guarded, open, null);
  }

  /** The same, with framed connections unless {@code framed} is null. */
  public static PeerServer start(
      InetSocketAddress address,
      PeerTrust trust,
      String clusterId,
      Member self,
      List<BindableService> guarded,
      List<BindableService> open,
      @Nullable Framed framed)
      throws IOException {
    ExecutorService calls =
        Executors.newCachedThreadPool(Thread.ofPlatform().name("peer-call-", 0).daemon().factory());
    Handshake.Doorkeeper doorkeeper = new Handshake.Doorkeeper(clusterId, self);
    FrameConnections frames = null;
    NettyServerBuilder builder;
    if (framed == null) {
      builder = grpcOnly(address, trust.certificates());
    } else {
      Map<String, ServerMethodDefinition<?, ?>> streams = framedMethods(guarded);
      frames =
          FrameConnections.ofPeers(
              new FramedHandshake(
                  trust.secret(),
                  doorkeeper,
                  () -> new CallOpening(streams, framed.connections().get())));
      builder = NettyServerBuilder.forAddress(address, framed.negotiation().apply(frames, trust));
    }
    builder
        .channelType(EpollServerSocketChannel.class)
        .bossEventLoopGroup(NetworkLoops.group())
        .workerEventLoopGroup(NetworkLoops.group())
        .withChildOption(
            ChannelOption.RECVBUF_ALLOCATOR,
            new AdaptiveRecvByteBufAllocator(64, 2048, MAX_READ_BYTES))
        .executor(MoreExecutors.directExecutor())
        .callExecutor(new CallThreads(calls))
        .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
        .intercept(new Handshake.Gatekeeper(trust.secret()))
        .maxInboundMessageSize(MessageStream.MAX_MESSAGE_BYTES)
        .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(4, TimeUnit.SECONDS)
        .permitKeepAliveTime(5, TimeUnit.SECONDS)
        .permitKeepAliveWithoutCalls(true);

    for (BindableService service : guarded) {
      builder.addService(ServerInterceptors.intercept(service, doorkeeper));
    }
    open.forEach(builder::addService);
    try {
      return new PeerServer(builder.build().start(), calls, frames);
    } catch (IOException e) {
      calls.shutdown();
      throw e;
    }
  }

  private static Map<String, ServerMethodDefinition<?, ?>> framedMethods(
      List<BindableService> services) {
    return services.stream()
        .flatMap(service -> service.bindService().getMethods().stream())
        .filter(method -> FramedCalls.carries(method.getMethodDescriptor()))
        .collect(
            Collectors.toUnmodifiableMap(
                method -> method.getMethodDescriptor().getFullMethodName(), method -> method));
  }

  private static NettyServerBuilder grpcOnly(
      InetSocketAddress address, @Nullable Certificates certificates) {
    NettyServerBuilder builder = NettyServerBuilder.forAddress(address);
    return certificates == null
        ? builder
        : builder.sslContext(TlsContexts.ofPeerPort(certificates));
  }

  /** Which thread a call runs on. */
  private record CallThreads(Executor calls) implements ServerCallExecutorSupplier {
    @Override
    public <Q, A> Executor getExecutor(ServerCall<Q, A> call, Metadata metadata) {
      return PROMPT.contains(String.valueOf(call.getMethodDescriptor().getServiceName()))
          ? MoreExecutors.directExecutor()
          : calls;
    }
  }

  public int port() {
    return server.getPort();
  }

  @Override
  public void close() {
    server.shutdownNow();
    if (frames != null) {
      frames.close();
    }
    try {
      if (!server.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        System.getLogger(PeerServer.class.getName())
            .log(System.Logger.Level.WARNING, "calls on the peer port did not end in time");
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    calls.shutdown();
  }
}
