package dev.trivet.api.port.grpc;

import dev.trivet.peer.frames.FrameConnections;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.AsciiString;
import java.util.List;

/**
 * Tells framed connections from gRPC on the peer port. The server's handshake timeout closes a
 * connection that sends neither.
 */
final class PeerProtocolDetector implements InternalProtocolNegotiator.ProtocolNegotiator {
  private static final int KEEPALIVE_SECONDS = 10;
  private static final int DEAD_HOST_MILLIS = 30_000;

  private final InternalProtocolNegotiator.ProtocolNegotiator grpc =
      InternalProtocolNegotiators.serverPlaintext();
  private final FrameConnections frames;

  PeerProtocolDetector(FrameConnections frames) {
    this.frames = frames;
  }

  @Override
  public AsciiString scheme() {
    return grpc.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
    return new Decider(http2);
  }

  @Override
  public void close() {
    grpc.close();
  }

  /** An upload may pause for long, so only the kernel can tell that its sender's host is gone. */
  private static void enableKeepalive(ChannelConfig socket) {
    socket.setOption(ChannelOption.SO_KEEPALIVE, true);
    socket.setOption(EpollChannelOption.TCP_KEEPIDLE, KEEPALIVE_SECONDS);
    socket.setOption(EpollChannelOption.TCP_KEEPINTVL, KEEPALIVE_SECONDS);
    socket.setOption(EpollChannelOption.TCP_USER_TIMEOUT, DEAD_HOST_MILLIS);
  }

  /** Confined to the connection's event loop. */
  private final class Decider extends ByteToMessageDecoder {
    private final GrpcHttp2ConnectionHandler http2;
    private ProtocolNegotiationEvent ready = InternalProtocolNegotiationEvent.getDefault();

    Decider(GrpcHttp2ConnectionHandler http2) {
      this.http2 = http2;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
      if (event instanceof ProtocolNegotiationEvent negotiation) {
        ready = negotiation;
      } else {
        super.userEventTriggered(context, event);
      }
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      ByteBuf preface = ProtocolDetector.FRAMES_PREFACE;
      if (!ProtocolDetector.matchesSoFar(in, preface)) {
        context.pipeline().addAfter(context.name(), null, grpc.newHandler(http2));
        context.fireUserEventTriggered(ready);
        context.pipeline().remove(this);
      } else if (in.readableBytes() >= preface.readableBytes()) {
        in.skipBytes(preface.readableBytes());
        enableKeepalive(context.channel().config());
        frames.accept(context, InternalProtocolNegotiationEvent.getAttributes(ready));
        context.pipeline().remove(this);
      }
    }
  }
}
