package dev.trivet.api.port.grpc;

import dev.trivet.api.port.limits.OutboundLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledDirectByteBuf;

/**
 * A view of a pooled buffer that counts against the {@link OutboundLimits} until it and all its
 * slices are released. gRPC has no API that reports when a message has been sent.
 */
final class CountedBuffer extends UnpooledDirectByteBuf {
  private final ByteBuf pooled;
  private final OutboundLimits.Share share;

  /**
   * @param pooled an empty direct buffer, which this one releases
   */
  CountedBuffer(ByteBuf pooled, OutboundLimits.Share share) {
    super(pooled.alloc(), pooled.nioBuffer(0, pooled.capacity()), pooled.capacity());
    this.pooled = pooled;
    this.share = share;
    clear();
    share.acquire(maxCapacity());
  }

  @Override
  protected void deallocate() {
    super.deallocate();
    pooled.release();
    share.release(maxCapacity());
  }
}
