package dev.trivet.api.port.grpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies a connection's small writes into one buffer. HTTP/2 makes six writes for a short response,
 * and queueing and releasing each costs more than copying it.
 *
 * <p>Guarantees: bytes keep their order, nothing stays buffered after a flush, and a write
 * completes only when its bytes are written, so backpressure is unchanged.
 *
 * <p>Confined to the connection's event loop.
 */
final class CoalescedWrites extends ChannelOutboundHandlerAdapter {
  private static final int SMALL_BYTES = 1 << 10;
  private static final int FULL_BYTES = 3 << 10;

  private @Nullable ByteBuf gathered;

  /** The promises of the buffered writes. */
  private final List<ChannelPromise> promises = new ArrayList<>();

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf piece && piece.readableBytes() <= SMALL_BYTES) {
      // A heap buffer, so that Netty allocates only as much direct memory as it has bytes.
      if (gathered == null) {
        gathered = Unpooled.buffer();
      }
      gathered.writeBytes(piece);
      piece.release();
      promises.add(promise);
      if (gathered.readableBytes() >= FULL_BYTES) {
        passOn(context);
      }
    } else {
      passOn(context);
      var _ = context.write(message, promise);
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    passOn(context);
    context.flush();
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    passOn(context);
    var _ = context.close(promise);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    passOn(context);
  }

  private void passOn(ChannelHandlerContext context) {
    ByteBuf all = gathered;
    if (all != null) {
      List<ChannelPromise> waiting = List.copyOf(promises);
      gathered = null;
      promises.clear();
      var _ =
          context.write(all, context.newPromise().addListener(done -> completeAll(waiting, done)));
    }
  }

  private static void completeAll(List<ChannelPromise> waiting, Future<?> written) {
    Throwable failure = written.cause();
    for (ChannelPromise promise : waiting) {
      var _ = failure == null ? promise.trySuccess() : promise.tryFailure(failure);
    }
  }
}
