package dev.trivet.api.port.http;

import com.google.protobuf.ByteString;
import dev.trivet.api.port.limits.OutboundLimits;
import io.grpc.Attributes;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A streaming request over a WebSocket. Each incoming message is a chunk of the body. Each line of
 * a streamed response, or a complete response, is one text message. Closing either direction closes
 * both. Confined to the event loop.
 */
final class WebSocketConnection extends SimpleChannelInboundHandler<WebSocketFrame>
    implements HttpResponseStream {
  private static final Logger LOG = LoggerFactory.getLogger(WebSocketConnection.class);

  private final StreamingHttpHandler streamingHttpHandler;
  private final HttpCall call;
  private final Attributes attributes;
  private HttpListener listener = HttpListener.NONE;
  private @Nullable ChannelHandlerContext context;

  /** Whether the handler has requested a chunk that has not arrived yet. */
  private boolean isReading;

  private boolean isOver;

  /**
   * @param call is handled once this handler is in the pipeline
   */
  WebSocketConnection(
      StreamingHttpHandler streamingHttpHandler, HttpCall call, Attributes attributes) {
    this.streamingHttpHandler = streamingHttpHandler;
    this.call = call;
    this.attributes = attributes;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    listener = streamingHttpHandler.begin(call, this);
  }

  @Override
  protected void channelRead0(ChannelHandlerContext there, WebSocketFrame frame) {
    switch (frame) {
      case TextWebSocketFrame text -> receive(text);
      case BinaryWebSocketFrame binary -> receive(binary);
      case PingWebSocketFrame ping -> {
        var _ = there.writeAndFlush(new PongWebSocketFrame(ping.content().retain()));
      }
      case CloseWebSocketFrame close -> {
        there.writeAndFlush(close.retain()).addListener(ChannelFutureListener.CLOSE);
        gone();
      }
      default -> {}
    }
  }

  private void receive(WebSocketFrame frame) {
    isReading = false;
    listener.onPiece(ByteString.copyFrom(frame.content().nioBuffer()));
  }

  /**
   * Keeps reading if the frame was not a chunk: a ping gets its response without reaching the
   * listener.
   */
  @Override
  public void channelReadComplete(ChannelHandlerContext there) {
    if (isReading) {
      var _ = there.read();
    }
    there.fireChannelReadComplete();
  }

  @Override
  public void channelInactive(ChannelHandlerContext there) {
    gone();
    there.fireChannelInactive();
  }

  private void gone() {
    if (!isOver) {
      isOver = true;
      listener.onGone();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext there) {
    if (!isOver && there.channel().isWritable()) {
      listener.onWritable();
    }
    there.fireChannelWritabilityChanged();
  }

  /** Ignores idle events, because a watch may be idle for as long as nothing changes. */
  @Override
  public void userEventTriggered(ChannelHandlerContext there, Object event) {}

  @Override
  public void exceptionCaught(ChannelHandlerContext there, Throwable cause) {
    LOG.debug("WebSocket {} closed", there.channel(), cause);
    var _ = there.close();
  }

  @Override
  public Attributes connection() {
    return attributes;
  }

  @Override
  public void whole(HttpReply reply) {
    piece(reply.body());
    end();
  }

  /** Does nothing, because the upgrade response has already sent the headers. */
  @Override
  public void start(String contentType, Map<String, String> headers) {}

  @Override
  public void abort() {
    var _ = here().close();
  }

  @Override
  public void piece(ByteString piece) {
    boolean isLine = !piece.isEmpty() && piece.byteAt(piece.size() - 1) == '\n';
    ByteString line = isLine ? piece.substring(0, piece.size() - 1) : piece;
    TextWebSocketFrame frame = new TextWebSocketFrame(HttpReplies.wrap(line));
    OutboundLimits.PROCESS
        .shareOf(here().channel())
        .write(line.size(), () -> here().writeAndFlush(frame));
  }

  @Override
  public void end() {
    inLoop(() -> {
      if (!isOver) {
        isOver = true;
        here()
            .writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE))
            .addListener(ChannelFutureListener.CLOSE);
      }
    });
  }

  @Override
  public boolean isWritable() {
    return here().channel().isWritable();
  }

  @Override
  public void readOn() {
    inLoop(() -> {
      if (!isOver) {
        isReading = true;
        var _ = here().read();
      }
    });
  }

  private void inLoop(Runnable step) {
    if (here().executor().inEventLoop()) {
      step.run();
    } else {
      here().executor().execute(step);
    }
  }

  private ChannelHandlerContext here() {
    ChannelHandlerContext known = context;
    if (known == null) {
      throw new IllegalStateException("the handler is in no pipeline");
    }
    return known;
  }
}
