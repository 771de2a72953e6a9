package dev.trivet.peer.frames;

import static com.google.common.base.Preconditions.checkState;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * A pooled direct buffer that starts at a page boundary. It is reused once its last reference is
 * released. Thread-safe, but its bytes must not change while it is shared.
 */
public final class FrameBuffer {
  private final ByteBuffer memory;

  @GuardedBy("this") private BufferQuota quota;

  @GuardedBy("this") private int references = 1;

  FrameBuffer(ByteBuffer memory, BufferQuota quota) {
    this.memory = memory;
    this.quota = quota;
  }

  /** A view of the first bytes, which is valid while the caller holds a reference. */
  public synchronized ByteBuffer slice(int bytes) {
    requireReferenced();
    return memory.slice(0, bytes);
  }

  /**
   * As {@link #slice}, for bytes that will be sent. They start in the middle of a page if there is
   * room. In the socket they follow a frame header, and on some AMD processors the kernel's copy is
   * several times slower if its target lies a few bytes further into a page than its source.
   */
  synchronized ByteBuffer sliceToSend(int bytes) {
    requireReferenced();
    return memory.slice(Math.min(BufferQuota.ALIGNMENT / 2, memory.capacity() - bytes), bytes);
  }

  public boolean isLarge() {
    return memory.capacity() > BufferQuota.MEDIUM_BYTES;
  }

  public synchronized void retain() {
    requireReferenced();
    references++;
  }

  public synchronized void release() {
    requireReferenced();
    if (--references == 0) {
      quota.recycle(memory);
    }
  }

  /**
   * Counts this buffer against another quota, unless that is used up or has another buffer size.
   */
  public synchronized boolean tryMoveTo(BufferQuota other) {
    requireReferenced();
    if (other.bufferBytes() != memory.capacity() || !other.acquire(Duration.ZERO)) {
      return false;
    }
    quota.release();
    quota = other;
    return true;
  }

  @GuardedBy("this") private void requireReferenced() {
    checkState(references > 0, "the buffer has been released");
  }
}
