package dev.trivet.nio.internal.vfs;

import dev.trivet.mount.memory.Budget;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;

/**
 * Holds bytes on their way to a file. Thousands of virtual threads may each wait with one, so the
 * large buffers of a process share a limit, beyond which a caller gets a small one. Not
 * thread-safe.
 */
public final class TransferBuffer implements AutoCloseable {
  private static final int SMALL_BYTES = 16 << 10;

  private static final Semaphore MEMORY = new Semaphore(Budget.heapPart(16, 16 << 20));

  private final ByteBuffer bytes;
  private int reservedBytes;

  /** Has room for the wanted bytes or for a part of them. Does not block. */
  public TransferBuffer(long wantedBytes) {
    int size = (int) Math.min(wantedBytes, Handle.MAX_TRANSFER_BYTES);
    reservedBytes = size > SMALL_BYTES && MEMORY.tryAcquire(size) ? size : 0;
    bytes = ByteBuffer.allocate(reservedBytes > 0 ? size : Math.min(size, SMALL_BYTES));
  }

  /** The buffer, emptied, with room for at most this many bytes. */
  public ByteBuffer clear(long limit) {
    return bytes.clear().limit((int) Math.min(bytes.capacity(), limit));
  }

  public ByteBuffer bytes() {
    return bytes;
  }

  @Override
  public void close() {
    MEMORY.release(reservedBytes);
    reservedBytes = 0;
  }
}
