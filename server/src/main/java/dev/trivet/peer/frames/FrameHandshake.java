package dev.trivet.peer.frames;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.FrameReader;
import dev.trivet.frames.Frames;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Greets a client and reads its HELLO frame. Confined to the connection's event loop. */
final class FrameHandshake extends ByteToMessageDecoder {
  private static final long DEADLINE_SECONDS = 10;

  private final BiConsumer<ChannelHandlerContext, String> onToken;
  private boolean isComplete;

  FrameHandshake(BiConsumer<ChannelHandlerContext, String> onToken) {
    this.onToken = onToken;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    var deadline =
        context.executor().schedule(() -> close(context), DEADLINE_SECONDS, TimeUnit.SECONDS);
    context.channel().closeFuture().addListener(_ -> deadline.cancel(false));
    var _ = context.writeAndFlush(Unpooled.copiedBuffer(Frames.GREETING, US_ASCII));
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws IOException {
    try {
      if (isComplete) {
        throw ErrorCode.UNREADABLE_REQUEST.exception("a frame was sent before HELLO was accepted");
      }
      String token = readToken(in);
      if (token != null) {
        isComplete = true;
        onToken.accept(context, token);
      }
    } catch (TrivetException e) {
      isComplete = true;
      in.skipBytes(in.readableBytes());
      reject(context, e);
    }
  }

  private static @Nullable String readToken(ByteBuf in) throws IOException {
    if (in.readableBytes() < Frames.HEADER_BYTES) {
      return null;
    }
    long length = in.getUnsignedInt(in.readerIndex());
    Frames.requireLength(length, Frames.MAX_HELLO_BYTES);
    int size = Frames.HEADER_BYTES + (int) length;
    if (in.readableBytes() < size) {
      return null;
    }
    ByteBuffer frame = in.readSlice(size).nioBuffer();
    FrameReader reader =
        new FrameReader(target -> Frames.move(frame, target), ByteBuffer.allocate(size));
    ByteBuffer token = reader.next(ByteBuffer::allocate);
    if (token == null || reader.type() != Frames.HELLO) {
      throw ErrorCode.UNREADABLE_REQUEST.exception("the first frame must be HELLO");
    }
    return UTF_8.decode(token).toString();
  }

  /** Sends an error and closes the connection. Thread-safe. */
  static void reject(ChannelHandlerContext context, TrivetException error) {
    if (!context.executor().inEventLoop()) {
      // With two tasks, the event loop could respond to another frame before it closes the
      // connection.
      try {
        context.executor().execute(() -> reject(context, error));
      } catch (RejectedExecutionException _) {
        // An event loop that has stopped has closed its connections.
      }
      return;
    }
    ByteBuffer payload = Frames.encodeError(error);
    var _ =
        context.writeAndFlush(
            Unpooled.wrappedBuffer(Frames.header(Frames.ERROR, payload), payload));
    close(context);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    close(context);
  }

  static void close(ChannelHandlerContext context) {
    var _ = context.close();
  }
}
