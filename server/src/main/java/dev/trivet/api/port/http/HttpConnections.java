package dev.trivet.api.port.http;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.api.http.HttpConnectionGroup;
import dev.trivet.api.http.HttpSettings;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpDecoderConfig;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;

/** The client port's HTTP/1.1 connections, and the limits that they share. */
public final class HttpConnections {
  private static final int MAX_CONNECTIONS = 1024;

  /** The bytes of large request bodies that all connections together may buffer. */
  private static final int BODY_BYTES = 32 << 20;

  /** More than one read of the socket can contain. */
  private static final int MAX_QUEUED_MESSAGES = 16_384;

  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

  private final HttpConnectionGroup open;
  private final HttpDispatcher dispatcher;
  private final Semaphore bodies = new Semaphore(BODY_BYTES);
  private final UnreadResponses unreadResponses;

  /**
   * @param responseBytes the limit for the unread responses of all connections together
   */
  public HttpConnections(
      HttpRoutes routes, CrossOrigin origins, Executor calls, long responseBytes) {
    this(new HttpDispatcher(routes, origins, calls), responseBytes, IDLE_TIMEOUT);
  }

  HttpConnections(HttpDispatcher dispatcher, long responseBytes, Duration idleTimeout) {
    this.dispatcher = dispatcher;
    this.unreadResponses = new UnreadResponses(responseBytes);
    this.open =
        new HttpConnectionGroup(
            new HttpSettings(
                MAX_CONNECTIONS,
                MAX_QUEUED_MESSAGES,
                idleTimeout,
                DRAIN_TIMEOUT,
                new HttpDecoderConfig(),
                getMarker("HttpConnections.closed")));
  }

  /**
   * Serves HTTP after the given handler. A connection above the limit is closed at once. Runs on
   * the connection's event loop.
   *
   * @param attributes the connection's attributes
   */
  public void accept(ChannelHandlerContext context, Attributes attributes) {
    Attributes known =
        attributes.toBuilder()
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, context.channel().remoteAddress())
            .build();
    var _ =
        open.accept(
            context,
            (connection, head) ->
                new HttpExchange(
                    connection, head, known, dispatcher, new BodyBuffer(bodies), unreadResponses));
  }

  /** Closes all current and future connections. Thread-safe. */
  public void close() {
    open.close();
  }
}
