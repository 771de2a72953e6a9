package dev.trivet.peer.frames;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.frames.Frames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many buffers of one size are held for one purpose. All quotas share the free buffers,
 * so a process allocates only as many as were ever in use at once. Thread-safe.
 */
public final class BufferQuota {
  /** What {@code O_DIRECT} requires of addresses, offsets and lengths. */
  public static final int ALIGNMENT = 4096;

  static final int MEDIUM_BYTES = 128 << 10;

  private static final Pool MEDIUM = new Pool(MEDIUM_BYTES, new ConcurrentLinkedDeque<>());
  private static final Pool LARGE =
      new Pool(Frames.MAX_PAYLOAD_BYTES, new ConcurrentLinkedDeque<>());

  private final Pool pool;
  private final Semaphore permits;
  private final @Nullable BufferQuota parent;

  private record Pool(int bytes, Deque<ByteBuffer> free) {}

  private BufferQuota(Pool pool, int count, @Nullable BufferQuota parent) {
    this.pool = pool;
    this.permits = new Semaphore(count, true);
    this.parent = parent;
  }

  /** For buffers that hold any frame. */
  public static BufferQuota large(int count) {
    return new BufferQuota(LARGE, count, null);
  }

  static BufferQuota medium(int count) {
    return new BufferQuota(MEDIUM, count, null);
  }

  /** A smaller quota whose buffers also count against this one. */
  BufferQuota share(int count) {
    return new BufferQuota(pool, count, this);
  }

  /** Returns a buffer that holds old bytes, or null if none becomes free in time. */
  public @Nullable FrameBuffer take(Duration timeout) {
    if (!acquire(timeout)) {
      return null;
    }
    ByteBuffer memory = pool.free().poll();
    try {
      if (memory == null) {
        memory = ByteBuffer.allocateDirect(pool.bytes() + ALIGNMENT - 1).alignedSlice(ALIGNMENT);
      }
      return new FrameBuffer(memory, this);
    } finally {
      if (memory == null) {
        release();
      }
    }
  }

  /** The number of buffers that may still be taken. */
  public int available() {
    return permits.availablePermits();
  }

  int bufferBytes() {
    return pool.bytes();
  }

  boolean acquire(Duration timeout) {
    if (!Uninterruptibles.tryAcquireUninterruptibly(permits, timeout)) {
      return false;
    }
    if (parent != null && !parent.acquire(timeout)) {
      permits.release();
      return false;
    }
    return true;
  }

  void release() {
    if (parent != null) {
      parent.release();
    }
    permits.release();
  }

  void recycle(ByteBuffer memory) {
    pool.free().push(memory);
    release();
  }
}
