package dev.trivet.api.port.grpc;

import dev.trivet.api.port.http.HttpConnections;
import dev.trivet.api.port.limits.InboundLimits;
import dev.trivet.api.port.limits.OutboundLimits;
import dev.trivet.frames.Frames;
import dev.trivet.peer.frames.FrameConnections;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.AsciiString;
import io.netty.util.concurrent.ScheduledFuture;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects a connection's protocol from its first bytes: the HTTP/2 preface (RFC 9113, 3.4) means
 * gRPC, {@link Frames#PREFACE} a framed connection, and anything else HTTP/1.1. Uses grpc-netty's
 * internal protocol negotiation API.
 */
public final class ProtocolDetector implements InternalProtocolNegotiator.ProtocolNegotiator {
  private static final ByteBuf PREFACE =
      Unpooled.unreleasableBuffer(
          Unpooled.copiedBuffer("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", StandardCharsets.US_ASCII)
              .asReadOnly());
  static final ByteBuf FRAMES_PREFACE =
      Unpooled.unreleasableBuffer(
          Unpooled.copiedBuffer(Frames.PREFACE, StandardCharsets.US_ASCII).asReadOnly());
  private static final long DEADLINE_SECONDS = 10;

  private final InternalProtocolNegotiator.ProtocolNegotiator grpc =
      InternalProtocolNegotiators.serverPlaintext();
  private final HttpConnections connections;
  private final InboundLimits limits;
  private final FrameConnections frames;
  private final Set<AsciiString> singleRequestPaths;

  public ProtocolDetector(
      HttpConnections connections,
      FrameConnections frames,
      InboundLimits limits,
      Set<AsciiString> singleRequestPaths) {
    this.frames = frames;
    this.limits = limits;
    this.singleRequestPaths = singleRequestPaths;
    this.connections = connections;
  }

  @Override
  public AsciiString scheme() {
    return grpc.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
    GrpcInboundBytes.install(http2, limits, singleRequestPaths);
    return new Decider(http2);
  }

  @Override
  public void close() {
    grpc.close();
  }

  /** First in the pipeline until it has decided; owned by the connection's event loop. */
  private final class Decider extends ByteToMessageDecoder {
    private final GrpcHttp2ConnectionHandler http2;

    // gRPC's signal that the connection is ready for negotiation; it must reach gRPC's handler.
    private ProtocolNegotiationEvent ready = InternalProtocolNegotiationEvent.getDefault();
    private @Nullable ScheduledFuture<?> deadline;

    Decider(GrpcHttp2ConnectionHandler http2) {
      this.http2 = http2;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      deadline =
          context.executor().schedule(() -> close(context), DEADLINE_SECONDS, TimeUnit.SECONDS);
      if (!limits.admit(context.channel())) {
        close(context);
      }
    }

    private static void close(ChannelHandlerContext context) {
      var _ = context.close();
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
      if (deadline != null) {
        deadline.cancel(false);
      }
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
      boolean isGrpc = matchesSoFar(in, PREFACE);
      boolean isFramed = matchesSoFar(in, FRAMES_PREFACE);
      if ((isGrpc && in.readableBytes() < PREFACE.readableBytes())
          || (isFramed && in.readableBytes() < FRAMES_PREFACE.readableBytes())) {
        return;
      }
      if (isFramed) {
        in.skipBytes(FRAMES_PREFACE.readableBytes());
        frames.accept(
            context, CertificateName.noted(InternalProtocolNegotiationEvent.getAttributes(ready)));
      } else if (isGrpc) {
        context.pipeline().addAfter(context.name(), null, grpc.newHandler(http2));
        context.pipeline().addAfter(context.name(), null, new CoalescedWrites());
        OutboundLimits.Share share = OutboundLimits.PROCESS.shareOf(context.channel());
        context.channel().config().setAllocator(new SmallBuffers(context.alloc(), share));
        context.fireUserEventTriggered(
            InternalProtocolNegotiationEvent.withAttributes(
                ready,
                CertificateName.noted(InternalProtocolNegotiationEvent.getAttributes(ready))));
      } else {
        connections.accept(context, InternalProtocolNegotiationEvent.getAttributes(ready));
      }
      // Hands what was read on to the next handler.
      context.pipeline().remove(this);
    }
  }

  static boolean matchesSoFar(ByteBuf in, ByteBuf preface) {
    int length = Math.min(in.readableBytes(), preface.readableBytes());
    return ByteBufUtil.equals(in, in.readerIndex(), preface, preface.readerIndex(), length);
  }
}
