package dev.trivet.api.port.http;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.CompositeByteBuf;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a request body that its handler has not taken yet. Large aggregated bodies share one
 * limit across connections, so that unauthenticated clients cannot take the memory that the peer
 * connections need. Confined to the event loop.
 */
final class BodyBuffer {
  /** Smaller bodies are not counted, so that small requests are always served. */
  private static final int SMALL_BYTES = 16 << 10;

  /** More chunks than this are copied into one. */
  private static final int MAX_CHUNKS = 1024;

  private final Semaphore budget;
  private @Nullable CompositeByteBuf chunks;
  private int reservedBytes;

  /**
   * @param budget the bytes that all connections together may buffer
   */
  BodyBuffer(Semaphore budget) {
    this.budget = budget;
  }

  /** Takes ownership of the chunk. */
  void add(ByteBuf chunk) {
    if (chunks == null) {
      chunks = chunk.alloc().compositeBuffer(MAX_CHUNKS);
    }
    chunks.addComponent(true, chunk);
  }

  int size() {
    return chunks == null ? 0 : chunks.readableBytes();
  }

  /** Charges the buffered bytes to the shared budget. Returns false if that is used up. */
  boolean tryReserve() {
    int more = Math.max(0, size() - SMALL_BYTES - reservedBytes);
    if (!budget.tryAcquire(more)) {
      return false;
    }
    reservedBytes += more;
    return true;
  }

  /** Removes and returns the first bytes. */
  ByteString take(int maxBytes) {
    byte[] bytes = new byte[Math.min(size(), maxBytes)];
    if (chunks != null) {
      chunks.readBytes(bytes).discardReadComponents();
    }
    if (size() == 0) {
      clear();
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  void clear() {
    ReferenceCountUtil.release(chunks);
    chunks = null;
    budget.release(reservedBytes);
    reservedBytes = 0;
  }
}
