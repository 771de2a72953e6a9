package dev.trivet.api.port;

import com.google.common.util.concurrent.MoreExecutors;
import dev.trivet.api.port.grpc.Bundle;
import dev.trivet.api.port.grpc.PortCredentials;
import dev.trivet.api.port.grpc.ProtocolDetector;
import dev.trivet.api.port.http.HttpConnections;
import dev.trivet.api.port.http.HttpHandler;
import dev.trivet.api.port.http.HttpRoutes;
import dev.trivet.api.port.limits.HandshakeGate;
import dev.trivet.api.port.limits.InboundLimits;
import dev.trivet.api.port.limits.ResponseBackpressure;
import dev.trivet.peer.NetworkLoops;
import dev.trivet.peer.frames.FrameConnections;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import io.grpc.BindableService;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.util.AsciiString;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Serves gRPC, HTTP/1.1 and framed connections on one address, all over TLS if certificates are
 * configured.
 *
 * <p>It is started once and closed once, and {@code start} and {@code close} are confined to one
 * thread. Each gRPC call and each HTTP request runs on its own virtual thread, except for {@link
 * NonBlockingService non-blocking} calls, which run on the event loops.
 */
public final class ClientPort implements AutoCloseable {
  /**
   * The largest gRPC message or HTTP request body. It exceeds every request limit, so that an
   * oversized request gets that limit's specific error.
   */
  public static final int MAX_BODY_BYTES = InboundLimits.MAX_BODY_BYTES;

  /** The maximum concurrent calls on one HTTP/2 connection. Further calls wait. */
  private static final int MAX_CALLS_PER_CONNECTION = 4096;

  /** The read-only methods whose responses can be large. */
  private static final Set<String> READS =
      Set.of(
          KVGrpc.getRangeMethod().getFullMethodName(),
          VolumesGrpc.getReadRangeMethod().getFullMethodName());

  // etcd's clients may ping this often, streams or not; grpc-java's own default of five minutes
  // would respond to them with GOAWAY.
  private static final long MIN_PING_SECONDS = 5;

  /**
   * A client that sends nothing for this long is pinged, and disconnected if it does not respond.
   * Otherwise its calls in flight, such as an upload, would be held for hours after its machine has
   * failed. etcd's client libraries respond within seconds, even between calls.
   */
  private static final Duration SILENCE = Duration.ofMinutes(1);

  private static final long PING_RESPONSE_SECONDS = 20;
  private static final long CLOSE_SECONDS = 5;

  private final InetSocketAddress address;
  private final @Nullable Certificates certificates;
  private final PortServices served;
  private final ResponseBackpressure responses;
  private final Duration silence;
  private final @Nullable HandlerRegistry otherwise;
  private final InboundLimits limits;
  private @Nullable Running running;

  private record Running(
      Server server, HttpConnections connections, FrameConnections frames, ExecutorService calls) {}

  /**
   * @param address with port 0, a free port is chosen
   */
  public ClientPort(InetSocketAddress address, PortServices served) {
    this(address, null, served);
  }

  /**
   * A port with optional TLS.
   *
   * @param certificates null for plaintext
   */
  public ClientPort(
      InetSocketAddress address, @Nullable Certificates certificates, PortServices served) {
    this(
        address,
        certificates,
        served,
        ResponseBackpressure.ofHeap(READS),
        SILENCE,
        InboundLimits.PROCESS,
        null);
  }

  /** A plaintext port with its own limit on unread responses. */
  public ClientPort(
      InetSocketAddress address, PortServices served, ResponseBackpressure responses) {
    this(address, null, served, responses, SILENCE, InboundLimits.PROCESS, null);
  }

  /** A plaintext port with a shorter ping interval. */
  ClientPort(InetSocketAddress address, PortServices served, Duration silence) {
    this(
        address,
        null,
        served,
        ResponseBackpressure.ofHeap(READS),
        silence,
        InboundLimits.PROCESS,
        null);
  }

  /** A plaintext port with its own inbound limits. */
  public ClientPort(InetSocketAddress address, PortServices served, InboundLimits limits) {
    this(address, null, served, ResponseBackpressure.ofHeap(READS), SILENCE, limits, null);
  }

  /**
   * A port without gRPC services.
   *
   * @param certificates null for plaintext
   * @param calls handles every gRPC call
   */
  public ClientPort(
      InetSocketAddress address,
      @Nullable Certificates certificates,
      HandlerRegistry calls,
      Map<String, HttpHandler> handlers) {
    this(
        address,
        certificates,
        new PortServices(List.of(), List.of(), handlers, Map.of()),
        ResponseBackpressure.ofHeap(READS),
        SILENCE,
        InboundLimits.PROCESS,
        calls);
  }

  private ClientPort(
      InetSocketAddress address,
      @Nullable Certificates certificates,
      PortServices served,
      ResponseBackpressure responses,
      Duration silence,
      InboundLimits limits,
      @Nullable HandlerRegistry otherwise) {
    this.responses = responses;
    this.silence = silence;
    this.limits = limits;
    this.address = address;
    this.certificates = certificates;
    this.served = served;
    this.otherwise = otherwise;
  }

  /**
   * Binds and serves.
   *
   * @throws IOException when the address cannot be bound: nothing is left running
   */
  public void start() throws IOException {
    start(new HandshakeGate());
  }

  /** The same, with a gate for TLS handshakes that the node's ports share. */
  public void start(HandshakeGate gate) throws IOException {
    if (running != null) {
      throw new IllegalStateException("started already, at port " + port());
    }
    ExecutorService calls =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("client-call-", 0).factory());
    HttpConnections connections =
        new HttpConnections(
            new HttpRoutes(served.handlers(), served.conversations()),
            served.origins(),
            calls,
            responses.allBytes());
    FrameConnections frames = new FrameConnections(served.frameService(), calls);
    Server server = build(connections, frames, calls, gate);
    try {
      server.start();
    } catch (IOException e) {
      stop(new Running(server, connections, frames, calls));
      throw e;
    }
    running = new Running(server, connections, frames, calls);
  }

  /** The port that is bound. */
  public int port() {
    Running now = running;
    if (now == null) {
      throw new IllegalStateException("not started");
    }
    return now.server().getPort();
  }

  /** Rejects new calls, gives the running ones five seconds, and then cancels them. */
  @Override
  public void close() {
    Running now = running;
    running = null;
    if (now != null) {
      stop(now);
    }
  }

  private Server build(
      HttpConnections connections,
      FrameConnections frames,
      ExecutorService calls,
      HandshakeGate gate) {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                address,
                PortCredentials.gated(
                    new ProtocolDetector(connections, frames, limits, singleRequestPaths()),
                    certificates,
                    gate))
            .channelFactory(() -> newListener(gate))
            .bossEventLoopGroup(NetworkLoops.group())
            .workerEventLoopGroup(NetworkLoops.group())
            .executor(MoreExecutors.directExecutor())
            .callExecutor(new CallThreads(promptCalls(), calls))
            // gRPC treats a connection without an HTTP/2 handshake as stuck, and would close
            // HTTP/1.1 connections after two minutes. ProtocolDetector has its own deadline.
            .handshakeTimeout(Long.MAX_VALUE, TimeUnit.MILLISECONDS)
            .keepAliveTime(silence.toMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(PING_RESPONSE_SECONDS, TimeUnit.SECONDS)
            .permitKeepAliveTime(MIN_PING_SECONDS, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .maxRstFramesPerWindow(limits.maxResets(), InboundLimits.RESET_WINDOW_SECONDS)
            .maxInboundMessageSize(MAX_BODY_BYTES)
            .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION);
    served
        .services()
        .forEach(service -> builder.addService(UnreadableRequests.readable(service.bindService())));
    builder.intercept(new UnreadableRequests());
    // gRPC calls the interceptor that was added last first.
    served.interceptors().reversed().forEach(builder::intercept);
    UnreadableRequests.Shares shares = new UnreadableRequests.Shares();
    builder
        .addTransportFilter(responses)
        .addTransportFilter(shares)
        .intercept(responses)
        .intercept(shares)
        .intercept(new Bundle.Giver());
    if (otherwise != null) {
      builder.fallbackHandlerRegistry(otherwise);
    }
    return builder.build();
  }

  private EpollServerSocketChannel newListener(HandshakeGate gate) {
    EpollServerSocketChannel listener = new EpollServerSocketChannel();
    if (certificates != null) {
      listener.pipeline().addLast(gate.newAcceptor());
    }
    return listener;
  }

  private Set<AsciiString> singleRequestPaths() {
    return served.services().stream()
        .flatMap(service -> service.bindService().getServiceDescriptor().getMethods().stream())
        .filter(method -> method.getType().clientSendsOneMessage())
        .map(method -> AsciiString.of("/" + method.getFullMethodName()))
        .collect(Collectors.toUnmodifiableSet());
  }

  private Set<String> promptCalls() {
    Set<String> names = new HashSet<>();
    for (BindableService service : served.services()) {
      if (service instanceof NonBlockingService prompt) {
        prompt.promptCalls().forEach(method -> names.add(method.getFullMethodName()));
      }
    }
    return names;
  }

  /** Which thread a call runs on. */
  private record CallThreads(Set<String> prompt, Executor calls)
      implements ServerCallExecutorSupplier {
    @Override
    public <Q, A> Executor getExecutor(ServerCall<Q, A> call, Metadata metadata) {
      return prompt.contains(call.getMethodDescriptor().getFullMethodName())
          ? MoreExecutors.directExecutor()
          : calls;
    }
  }

  private static void stop(Running now) {
    boolean isInterrupted = false;
    now.server().shutdown();
    now.frames().close();
    try {
      if (!now.server().awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
        now.server().shutdownNow();
        now.server().awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      now.server().shutdownNow();
      isInterrupted = true;
    }
    now.connections().close();
    now.calls().shutdownNow();
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
