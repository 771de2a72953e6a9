package dev.trivet.api.http;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/** The HTTP connections of one port. Thread-safe. */
public final class HttpConnectionGroup {
  private static final long CLOSE_SECONDS = 5;

  private final ChannelGroup open = new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE, true);
  private final HttpSettings settings;

  public HttpConnectionGroup(HttpSettings settings) {
    this.settings = settings;
  }

  /**
   * Serves HTTP on a connection, or closes it if the port is full. Runs on its event loop.
   *
   * @param after the handlers go directly after this one, not last, because gRPC has a handler at
   *     the tail that buffers writes until its own negotiation ends
   * @param handlers creates the handler for each request
   * @return false if the port is full
   */
  public boolean accept(
      ChannelHandlerContext after,
      BiFunction<HttpConnection, HttpRequest, RequestHandler> handlers) {
    if (open.size() >= settings.maxConnections() || !open.add(after.channel())) {
      var _ = after.close();
      return false;
    }
    // In reverse order.
    after
        .pipeline()
        .addAfter(after.name(), null, new HttpConnection(settings, handlers))
        .addAfter(after.name(), null, new HttpResponseEncoder())
        .addAfter(after.name(), null, new HttpRequestDecoder(settings.decoding()));
    return true;
  }

  /** Closes all current and future connections. */
  public void close() {
    open.close().awaitUninterruptibly(CLOSE_SECONDS, TimeUnit.SECONDS);
  }
}
