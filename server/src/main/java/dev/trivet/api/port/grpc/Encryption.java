package dev.trivet.api.port.grpc;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.AsciiString;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds TLS before protocol detection. A handshake must complete within ten seconds, and its
 * computations run off the event loops.
 */
public final class Encryption implements InternalProtocolNegotiator.ProtocolNegotiator {
  private static final Logger LOG = LoggerFactory.getLogger(Encryption.class);
  private static final long HANDSHAKE_SECONDS = 10;
  private static final AsciiString SCHEME = AsciiString.of("https");

  private final SslContext tls;
  private final InternalProtocolNegotiator.ProtocolNegotiator inside;
  private final BiFunction<SslContext, Channel, SslHandler> handlers;

  public Encryption(
      SslContext tls, InternalProtocolNegotiator.ProtocolNegotiator inside, Executor threads) {
    this((context, channel) -> context.newHandler(channel.alloc(), threads), tls, inside);
  }

  Encryption(
      BiFunction<SslContext, Channel, SslHandler> handlers,
      SslContext tls,
      InternalProtocolNegotiator.ProtocolNegotiator inside) {
    this.tls = tls;
    this.inside = inside;
    this.handlers = handlers;
  }

  @Override
  public AsciiString scheme() {
    return SCHEME;
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
    return new Handshake(inside.newHandler(http2), channel -> handlers.apply(tls, channel));
  }

  @Override
  public void close() {
    inside.close();
  }

  /** First in the pipeline, until the handshake is done; owned by the connection's event loop. */
  private static final class Handshake extends ChannelInboundHandlerAdapter {
    private final ChannelHandler next;
    private final Function<Channel, SslHandler> handlers;
    private ProtocolNegotiationEvent ready = InternalProtocolNegotiationEvent.getDefault();

    Handshake(ChannelHandler next, Function<Channel, SslHandler> handlers) {
      this.next = next;
      this.handlers = handlers;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      SslHandler handler = handlers.apply(context.channel());
      handler.setHandshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
      context.pipeline().addBefore(context.name(), null, handler);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
      switch (event) {
        case ProtocolNegotiationEvent negotiation -> ready = negotiation;
        case SslHandshakeCompletionEvent done when done.isSuccess() -> begin(context);
        case SslHandshakeCompletionEvent done -> {
          LOG.debug("no TLS with {}", context.channel(), done.cause());
          var _ = context.close();
        }
        default -> super.userEventTriggered(context, event);
      }
    }

    private void begin(ChannelHandlerContext context) {
      SslHandler handler = context.pipeline().get(SslHandler.class);
      Attributes attributes =
          InternalProtocolNegotiationEvent.getAttributes(ready).toBuilder()
              .set(Grpc.TRANSPORT_ATTR_SSL_SESSION, handler.engine().getSession())
              .build();
      context.pipeline().addAfter(context.name(), null, next);
      context.fireUserEventTriggered(
          InternalProtocolNegotiationEvent.withAttributes(ready, attributes));
      context.pipeline().remove(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      LOG.debug("no TLS with {}", context.channel(), cause);
      var _ = context.close();
    }
  }
}
