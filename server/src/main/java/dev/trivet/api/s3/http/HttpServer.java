package dev.trivet.api.s3.http;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.api.http.HttpConnection;
import dev.trivet.api.http.HttpConnectionGroup;
import dev.trivet.api.http.HttpSettings;
import dev.trivet.api.http.RequestHandler;
import dev.trivet.api.port.limits.HandshakeGate;
import dev.trivet.peer.NetworkLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A listening port and its connections. Thread-safe. */
public final class HttpServer implements AutoCloseable {
  /** A key of 1,024 bytes takes three times that when encoded; a presigned query adds to it. */
  private static final int MAX_REQUEST_LINE_BYTES = 16 << 10;

  private static final int MAX_HEADER_BYTES = 16 << 10;
  private static final int MAX_QUEUED_MESSAGES = 256;
  private static final int MAX_PIECE_BYTES = 64 << 10;
  private static final WriteBufferWaterMark WRITE_BUFFER =
      new WriteBufferWaterMark(256 << 10, 384 << 10);
  private static final long CLOSE_SECONDS = 5;

  private final HttpConnectionGroup connections;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("s3-request-", 0).factory());
  private final @Nullable SslContext tls;
  private final HttpLimits limits;
  private final Consumer<Exchange> handler;
  private volatile @Nullable Channel listener;

  /**
   * @param tls null for plain HTTP
   * @param handler called on a virtual thread for each request; the connection is closed if it
   *     returns without a complete response
   */
  public HttpServer(@Nullable SslContext tls, HttpLimits limits, Consumer<Exchange> handler) {
    this.tls = tls;
    this.limits = limits;
    this.handler = handler;
    HttpDecoderConfig decoding =
        new HttpDecoderConfig()
            .setMaxInitialLineLength(MAX_REQUEST_LINE_BYTES)
            .setMaxHeaderSize(MAX_HEADER_BYTES)
            .setMaxChunkSize(MAX_PIECE_BYTES);
    this.connections =
        new HttpConnectionGroup(
            new HttpSettings(
                limits.maxConnections(),
                MAX_QUEUED_MESSAGES,
                limits.idleTimeout(),
                limits.idleTimeout(),
                decoding,
                getMarker("HttpServer.closed")));
  }

  /** Binds the address and returns the port, which is chosen freely if the address has port 0. */
  public int start(InetSocketAddress address) throws IOException {
    return start(address, new HandshakeGate());
  }

  /** The same, with a gate for TLS handshakes that the node's ports share. */
  public int start(InetSocketAddress address, HandshakeGate gate) throws IOException {
    ServerBootstrap server = new ServerBootstrap();
    if (tls != null) {
      server.handler(gate.newAcceptor());
    }
    ChannelFuture bound =
        server
            .group(NetworkLoops.group())
            .channel(EpollServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_BUFFER)
            .childHandler(
                new ChannelInitializer<SocketChannel>() {
                  @Override
                  protected void initChannel(SocketChannel channel) {
                    accept(channel, gate);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException("failed to bind the S3 port " + address, bound.cause());
    }
    listener = bound.channel();
    return ((InetSocketAddress) bound.channel().localAddress()).getPort();
  }

  private void accept(SocketChannel channel, HandshakeGate gate) {
    if (connections.accept(channel.pipeline().lastContext(), this::newRequest) && tls != null) {
      channel.pipeline().addFirst(gate.newHandler(tls, channel));
    }
  }

  private RequestHandler newRequest(HttpConnection connection, HttpRequest head) {
    return new BlockingRequest(
        new Exchange(connection, head, tls != null, limits.idleTimeout()), threads, handler);
  }

  /** Closes all connections and waits for the requests in progress to stop. */
  @Override
  public void close() {
    Channel bound = listener;
    if (bound != null) {
      bound.close().awaitUninterruptibly();
    }
    connections.close();
    threads.shutdownNow();
    try {
      var _ = threads.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
