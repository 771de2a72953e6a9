package dev.trivet.client.internal.frames;

import dev.trivet.client.internal.routing.Endpoint;
import dev.trivet.client.internal.routing.NearestNode;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.client.internal.rpc.Logins;
import dev.trivet.client.internal.rpc.Tokens;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/** Opens framed connections with a client's TLS settings and credentials. Thread-safe. */
public final class FrameClient implements AutoCloseable {
  private static final Semaphore CONNECTIONS = new Semaphore(512);
  private static final Duration UNSUPPORTED_FOR = Duration.ofSeconds(30);

  private final NearestNode routing;
  private final @Nullable SslContext tls;
  private final Tokens tokens;
  private final Map<String, Long> unsupportedUntilNanos = new ConcurrentHashMap<>();
  private final Map<String, Semaphore> backlogs = new ConcurrentHashMap<>();
  private final Set<FrameConnection> open = ConcurrentHashMap.newKeySet();
  private final HandshakeBackoff backoff = new HandshakeBackoff();
  private final NearestCalls nearest;
  private final NearestUploads uploads;
  private volatile boolean isClosed;

  public FrameClient(NearestNode routing, @Nullable SslContext tls, Tokens tokens) {
    this.routing = routing;
    this.tls = tls;
    this.tokens = tokens;
    this.nearest = new NearestCalls(this, routing);
    this.uploads = new NearestUploads(this, nearest);
  }

  /** The client's logins, which its gRPC calls use too. */
  public Logins logins() {
    return tokens.logins();
  }

  /** The client's TLS context, which its gRPC connections use too; null without TLS. */
  public @Nullable SslContext tls() {
    return tls;
  }

  /** For requests that any node can serve. */
  public NearestCalls nearest() {
    return nearest;
  }

  public NearestUploads uploads() {
    return uploads;
  }

  /** The instance behind {@code TrivetClient.channel()}; null for any other channel. */
  public static @Nullable FrameClient of(Channel channel) {
    return channel instanceof Carrier carrier ? carrier.frames : null;
  }

  /** Wraps a channel so that {@link #of} finds this instance. */
  public Channel attachTo(Channel channel) {
    return new Carrier(channel, this);
  }

  /**
   * The configured endpoints, and the leader's address if it is known. Two may be the same node.
   */
  public List<String> endpoints() {
    return routing.knownEndpoints();
  }

  /** Where the leader and the nearest node are. */
  public NearestNode routing() {
    return routing;
  }

  /** The channel that {@link #attachTo} has wrapped; any other channel is returned as it is. */
  public static Channel unwrap(Channel channel) {
    return channel instanceof Carrier carrier ? carrier.channel : channel;
  }

  /**
   * Connects and authenticates.
   *
   * @param endpoint "host:port"
   * @throws TrivetException UNIMPLEMENTED for an HTTP proxy, which is remembered for 30 seconds;
   *     UNREACHABLE, DEADLINE_EXCEEDED, TOO_MANY_REQUESTS, or an authentication error
   */
  public FrameConnection connect(String endpoint, Duration timeout) {
    return connect(endpoint, timeout, FrameConnection.OUTPUT_BYTES);
  }

  /** The same, with the number of bytes from the heap that one system call sends. */
  FrameConnection connect(String endpoint, Duration timeout, int outputBytes) {
    long now = System.nanoTime();
    unsupportedUntilNanos.values().removeIf(until -> until - now < 0);
    if (unsupportedUntilNanos.containsKey(endpoint)) {
      throw unsupported(endpoint);
    }
    if (backoff.isPaused(endpoint, now)) {
      throw ErrorCode.UNREACHABLE.exception(endpoint + " is too slow for new connections");
    }
    long deadline = now + timeout.toNanos();
    try {
      return attempt(endpoint, deadline, outputBytes);
    } catch (TrivetException e) {
      if (!tokens.areRejectedBy(e.code())) {
        throw e;
      }
      return attempt(endpoint, deadline, outputBytes);
    }
  }

  private FrameConnection attempt(String endpoint, long deadline, int outputBytes) {
    if (!CONNECTIONS.tryAcquire()) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("this process has too many framed connections");
    }
    FrameConnection connection;
    try {
      connection = dial(endpoint, deadline, outputBytes);
    } catch (RuntimeException e) {
      CONNECTIONS.release();
      throw e;
    }
    open.add(connection);
    try {
      if (isClosed) {
        throw ErrorCode.STOPPING.exception("the client is closed");
      }
      if (!greet(connection, endpoint, deadline)) {
        unsupportedUntilNanos.put(endpoint, System.nanoTime() + UNSUPPORTED_FOR.toNanos());
        throw unsupported(endpoint);
      }
      connection.authenticate(await(tokens.text(), deadline), deadline);
      return connection;
    } catch (RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Includes the TLS handshake. */
  private boolean greet(FrameConnection connection, String endpoint, long deadline) {
    long began = System.nanoTime();
    try {
      boolean isSupported = connection.greet(deadline);
      backoff.succeeded(endpoint);
      return isSupported;
    } catch (TrivetException e) {
      if (tls != null && e.code() == ErrorCode.DEADLINE_EXCEEDED) {
        backoff.timedOut(endpoint, began, System.nanoTime());
      }
      throw e;
    }
  }

  private FrameConnection dial(String endpoint, long deadline, int outputBytes) {
    Endpoint parsed = Endpoint.parse(endpoint);
    SendBacklog backlog =
        new SendBacklog(backlogs.computeIfAbsent(endpoint, _ -> SendBacklog.newNodeLimit()));
    IOException failure = new UnknownHostException("unknown host");
    for (SocketAddress address : await(resolve(parsed), deadline)) {
      try {
        SocketChannel socket = SocketChannel.open();
        try {
          long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
          socket.socket().connect(address, Math.clamp(millis, 1, Integer.MAX_VALUE));
          socket.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
          return new FrameConnection(this, endpoint, socket, engine(parsed), backlog, outputBytes);
        } catch (IOException | RuntimeException e) {
          socket.close();
          throw e;
        }
      } catch (IOException e) {
        failure = e;
      }
    }
    throw ErrorCode.UNREACHABLE.exception(
        "failed to connect to " + endpoint + ": " + failure.getMessage(), failure);
  }

  /** On another thread, because a lookup has no timeout. */
  private static CompletableFuture<List<SocketAddress>> resolve(Endpoint endpoint) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return endpoint.resolve();
          } catch (UnknownHostException e) {
            return List.of();
          }
        },
        task -> BackgroundThreads.named("trivet-resolve").start(task));
  }

  private @Nullable SSLEngine engine(Endpoint endpoint) throws SSLException {
    if (tls == null) {
      return null;
    }
    SSLEngine engine = tls.newEngine(ByteBufAllocator.DEFAULT, endpoint.host(), endpoint.port());
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    engine.setSSLParameters(parameters);
    engine.beginHandshake();
    return engine;
  }

  private static <T> T await(CompletableFuture<T> future, long deadline) {
    CompletableFuture<Optional<T>> timed = future.thenApply(Optional::of);
    BackgroundThreads.onTimeout(
        timed,
        Duration.ofNanos(deadline - System.nanoTime()),
        () -> timed.complete(Optional.empty()));
    return Blocking.on(timed).orElseThrow(ErrorCode.DEADLINE_EXCEEDED::exception);
  }

  private static TrivetException unsupported(String endpoint) {
    return ErrorCode.UNIMPLEMENTED.exception(endpoint + " does not support framed connections");
  }

  /** Returns whether the error rejects the token. The next connection then gets a new one. */
  boolean dropIfRejected(String token, TrivetException error) {
    boolean isRejected = tokens.isRejected(token, error.code());
    if (isRejected) {
      tokens.dropText(token);
    }
    return isRejected;
  }

  void closed(FrameConnection connection) {
    open.remove(connection);
    CONNECTIONS.release();
  }

  /** Closes all connections. */
  @Override
  public void close() {
    isClosed = true;
    open.forEach(FrameConnection::close);
  }

  private static final class Carrier extends Channel {
    private final Channel channel;
    private final FrameClient frames;

    Carrier(Channel channel, FrameClient frames) {
      this.channel = channel;
      this.frames = frames;
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
      return channel.newCall(method, options);
    }

    @Override
    public String authority() {
      return channel.authority();
    }
  }
}
