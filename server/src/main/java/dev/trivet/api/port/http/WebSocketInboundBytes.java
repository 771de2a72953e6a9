package dev.trivet.api.port.http;

import dev.trivet.api.port.limits.InboundLimits;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;

/**
 * Charges the incomplete message of one WebSocket to the {@link InboundLimits budget}, and closes
 * the connection if that is used up. Goes before the frame decoder. Confined to the event loop.
 */
final class WebSocketInboundBytes extends ChannelInboundHandlerAdapter {
  /** The header of a client's control frame, with its mask. Source: RFC 6455, section 5.2. */
  private static final int CONTROL_HEADER_BYTES = 6;

  private final InboundLimits.Share share;
  private long held;

  WebSocketInboundBytes(InboundLimits limits) {
    this.share = new InboundLimits.Share(limits.newAccount());
  }

  /** The handler that goes after the frame aggregator and sees which messages are complete. */
  ChannelHandler completions() {
    return new ChannelInboundHandlerAdapter() {
      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof TextWebSocketFrame || message instanceof BinaryWebSocketFrame) {
          // The next message is undercounted by the rest of this read at most.
          held = 0;
        } else if (message instanceof WebSocketFrame control) {
          held = Math.max(0, held - CONTROL_HEADER_BYTES - control.content().readableBytes());
        }
        context.fireChannelRead(message);
      }
    };
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf bytes) {
      held += bytes.readableBytes();
    }
    context.fireChannelRead(message);
    if (!context.isRemoved() && !share.resize(held)) {
      var _ = context.close();
    }
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    share.release();
  }
}
