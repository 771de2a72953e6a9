package dev.trivet.peer.frames;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.NotYetConnectedException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates the framed connections of a port, and owns their threads. Thread-safe.
 *
 * <p>A connection's credential is checked again when users or roles change, and every 250 ms while
 * requests arrive.
 */
public final class FrameConnections {
  private static final Logger LOG = LoggerFactory.getLogger(FrameConnections.class);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final @Nullable FrameService service;
  private final Executor calls;
  private final FrameLimits limits;
  private final Map<DetachedSocket, Thread> open = new ConcurrentHashMap<>();
  private volatile boolean isClosed;

  private record Accepted(String identity, String sender, FrameService.Requests requests) {}

  /**
   * @param service null if the port serves no frames yet
   * @param calls runs the checks of credentials, which may block
   */
  public FrameConnections(@Nullable FrameService service, Executor calls) {
    this(service, calls, FrameLimits.CLIENTS);
  }

  /** For the peer port, whose service must check credentials without blocking. */
  public static FrameConnections ofPeers(FrameService service) {
    return new FrameConnections(service, Runnable::run, FrameLimits.ofPeers());
  }

  private FrameConnections(@Nullable FrameService service, Executor calls, FrameLimits limits) {
    this.limits = limits;
    this.service = service;
    this.calls = calls;
  }

  /** Takes over a connection whose preface has been read. Runs on its event loop. */
  public void accept(ChannelHandlerContext detector, Attributes attributes) {
    FrameService serving = service;
    if (serving == null) {
      FrameHandshake.close(detector);
      return;
    }
    Attributes known =
        attributes.toBuilder()
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, detector.channel().remoteAddress())
            .build();
    detector
        .pipeline()
        .addAfter(
            detector.name(),
            null,
            new FrameHandshake((context, token) ->
                calls.execute(() -> authenticate(context, serving, token, known))));
  }

  private void authenticate(
      ChannelHandlerContext context, FrameService serving, String token, Attributes attributes) {
    if (!limits.handshakes.tryAcquire()) {
      FrameHandshake.reject(context, tooMany());
      return;
    }
    try {
      FrameService.Requests requests = serving.open(token, attributes);
      Accepted accepted = new Accepted(serving.identity(), serving.sender(token), requests);
      context.executor().execute(() -> detach(context, accepted));
    } catch (TrivetException e) {
      FrameHandshake.reject(context, e);
    } finally {
      limits.handshakes.release();
    }
  }

  /** The client is waiting for the response to HELLO, so Netty holds none of its bytes. */
  private void detach(ChannelHandlerContext context, Accepted accepted) {
    if (!context.channel().isActive()) {
      return;
    }
    if (!limits.connections.tryAcquire()) {
      FrameHandshake.reject(context, tooMany());
      return;
    }
    DetachedSocket socket;
    try {
      socket = new DetachedSocket((UnixChannel) context.channel());
    } catch (TrivetException e) {
      limits.connections.release();
      FrameHandshake.reject(context, e);
      return;
    }
    SslHandler tls = context.pipeline().get(SslHandler.class);
    SSLEngine engine = tls == null ? null : tls.engine();
    if (tls != null) {
      // It would end the TLS session when the channel is closed.
      context.pipeline().remove(tls);
    }
    // Closing alone would leave the socket in the epoll set, because it has a second descriptor.
    context
        .deregister()
        .addListener(_ -> {
          FrameHandshake.close(context);
          Thread.ofPlatform().name("frames").daemon().start(() -> serve(socket, engine, accepted));
        });
  }

  private void serve(DetachedSocket socket, @Nullable SSLEngine tls, Accepted accepted) {
    open.put(socket, Thread.currentThread());
    try (socket;
        Arena memory = Arena.ofShared()) {
      if (!isClosed) {
        new ServedConnection(socket, tls, bytes -> limits.take(accepted.sender(), bytes), memory)
            .serve(accepted.identity(), accepted.requests());
      }
    } catch (IOException | NotYetConnectedException e) {
      LOG.debug("a framed connection ended", e);
    } finally {
      open.remove(socket);
      limits.connections.release();
    }
  }

  private static TrivetException tooMany() {
    return ErrorCode.TOO_MANY_REQUESTS.exception("the node has too many framed connections");
  }

  /**
   * Ends all connections, and waits up to five seconds for running handlers. They are not
   * interrupted, since that would close the files that they use.
   */
  public void close() {
    isClosed = true;
    open.keySet().forEach(DetachedSocket::shutdown);
    long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
    for (Thread thread : open.values()) {
      Uninterruptibles.joinUninterruptibly(thread, Duration.ofNanos(deadline - System.nanoTime()));
    }
  }
}
