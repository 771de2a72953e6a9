package dev.trivet.nio.internal.vfs;

import dev.trivet.files.memory.Budget;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Holds bytes on their way to a file. Thousands of virtual threads may each wait with one, so the
 * large buffers of a process share a limit, beyond which a caller gets a small one. Not
 * thread-safe.
 */
public final class TransferBuffer implements AutoCloseable {
  private static final int SMALL_BYTES = 16 << 10;

  private static final Semaphore MEMORY = new Semaphore(Budget.heapPart(16, 16 << 20));

  /** Unused buffers of the largest size. They halve the garbage of a sequential write. */
  private static final AtomicReferenceArray<@Nullable ByteBuffer> SPARE =
      new AtomicReferenceArray<>(4);

  private final ByteBuffer bytes;
  private int reservedBytes;

  /** Has room for the wanted bytes or for a part of them. Does not block. */
  public TransferBuffer(long wantedBytes) {
    int size = (int) Math.min(wantedBytes, Handle.MAX_TRANSFER_BYTES);
    reservedBytes = size > SMALL_BYTES && MEMORY.tryAcquire(size) ? size : 0;
    bytes =
        reservedBytes == Handle.MAX_TRANSFER_BYTES
            ? takeLargest()
            : ByteBuffer.allocate(reservedBytes > 0 ? size : Math.min(size, SMALL_BYTES));
  }

  private static ByteBuffer takeLargest() {
    for (int i = 0; i < SPARE.length(); i++) {
      ByteBuffer spare = SPARE.getAndSet(i, null);
      if (spare != null) {
        return spare.clear();
      }
    }
    return ByteBuffer.allocate(Handle.MAX_TRANSFER_BYTES);
  }

  /** Offers the bytes to the next buffer. Nothing may use them afterwards. */
  void recycle() {
    for (int i = 0; reservedBytes == Handle.MAX_TRANSFER_BYTES && i < SPARE.length(); i++) {
      if (SPARE.compareAndSet(i, null, bytes)) {
        return;
      }
    }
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
