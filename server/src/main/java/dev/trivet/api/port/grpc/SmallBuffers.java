package dev.trivet.api.port.grpc;

import dev.trivet.api.port.limits.OutboundLimits;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;

/**
 * Allocates buffers for frame headers and short responses on the heap. That is cheaper than pooling
 * them, and {@link CoalescedWrites} copies them anyway. Larger buffers are pooled, and those of
 * messages are counted. Thread-safe.
 */
final class SmallBuffers extends AbstractByteBufAllocator {
  /** About the minimum heap size of a message that is queued for its client. */
  private static final int SMALL_BYTES = 256;

  /** Netty requests header buffers without a size. Most need a few bytes, and the others grow. */
  private static final int HEADERS_BYTES = 32;

  private final ByteBufAllocator pool;
  private final OutboundLimits.Share share;

  SmallBuffers(ByteBufAllocator pool, OutboundLimits.Share share) {
    super(true);
    this.pool = pool;
    this.share = share;
  }

  @Override
  public ByteBuf buffer() {
    return buffer(HEADERS_BYTES);
  }

  @Override
  public ByteBuf buffer(int bytes) {
    return buffer(bytes, Integer.MAX_VALUE);
  }

  @Override
  public ByteBuf buffer(int bytes, int maxBytes) {
    if (bytes <= SMALL_BYTES) {
      return new UnpooledHeapByteBuf(this, bytes, maxBytes);
    }
    // gRPC requests a fixed capacity for messages.
    return bytes == maxBytes
        ? new CountedBuffer(pool.directBuffer(bytes, bytes), share)
        : pool.buffer(bytes, maxBytes);
  }

  @Override
  protected ByteBuf newHeapBuffer(int bytes, int maxBytes) {
    return pool.heapBuffer(bytes, maxBytes);
  }

  @Override
  protected ByteBuf newDirectBuffer(int bytes, int maxBytes) {
    return pool.directBuffer(bytes, maxBytes);
  }

  @Override
  public boolean isDirectBufferPooled() {
    return pool.isDirectBufferPooled();
  }
}
