package dev.trivet.files.data;

import java.nio.ByteBuffer;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * A limited number of direct buffers, each allocated on first use and then retained. Arrays of this
 * size would be humongous objects for the garbage collector. Thread-safe.
 */
final class BufferPool {
  private static final int PAGE_BYTES = 4096;

  private final int bufferBytes;
  private final Semaphore permits;
  private final Deque<ByteBuffer> free = new ConcurrentLinkedDeque<>();

  BufferPool(int limit, int bufferBytes) {
    this.bufferBytes = bufferBytes;
    this.permits = new Semaphore(limit);
  }

  /** An empty buffer; null if all are in use. */
  @Nullable ByteBuffer take() {
    if (!permits.tryAcquire()) {
      return null;
    }
    ByteBuffer buffer = free.pollFirst();
    return buffer == null ? allocate() : buffer.clear();
  }

  /**
   * Starts at a page boundary. On some AMD processors, the copy from the socket is several times
   * slower if its target lies a few bytes further into a page than its source.
   */
  private ByteBuffer allocate() {
    return ByteBuffer.allocateDirect(bufferBytes + 2 * PAGE_BYTES)
        .alignedSlice(PAGE_BYTES)
        .slice(0, bufferBytes);
  }

  void giveBack(ByteBuffer buffer) {
    free.addFirst(buffer);
    permits.release();
  }

  int available() {
    return permits.availablePermits();
  }
}
