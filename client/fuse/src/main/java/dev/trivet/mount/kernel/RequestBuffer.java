package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.Semaphore;

/**
 * The memory of one reader's requests. The kernel demands room for the largest request in each
 * read, but only the pages that are touched take memory, and those of a large request are given
 * back after it. It does not count against the JVM's limit for direct buffers, which is the
 * network's. Used by one thread.
 */
final class RequestBuffer implements AutoCloseable {
  /** The largest page size of the supported architectures. */
  private static final int ALIGNMENT = 64 << 10;

  private static final int BYTES = FuseConnection.MAX_TRANSFER_BYTES + ALIGNMENT;
  private static final int SMALL_BYTES = 32 << 10;
  private static final int MADV_DONTNEED = 4;
  private static final int MADV_NOHUGEPAGE = 15;

  /** This many buffers of the process keep their pages while they are busy, which saves faults. */
  private static final Semaphore RETAINING = new Semaphore(8);

  private final Arena arena = Arena.ofShared();
  private final long address;
  private final Request request;
  private boolean isRetaining;

  @SuppressWarnings("restricted") // An arena would touch every page to zero it.
  RequestBuffer() {
    address = Libc.callForLong("aligned_alloc", ALIGNMENT, BYTES);
    if (address == 0) {
      throw new OutOfMemoryError("no memory for a FUSE request");
    }
    advise(MADV_NOHUGEPAGE);
    request = new Request(arena, MemorySegment.ofAddress(address).reinterpret(BYTES, arena, null));
  }

  Request request() {
    return request;
  }

  /** A request that used this many bytes has ended. */
  void used(int bytes) {
    if (bytes > SMALL_BYTES && !isRetaining) {
      isRetaining = RETAINING.tryAcquire();
      if (!isRetaining) {
        advise(MADV_DONTNEED);
      }
    }
  }

  boolean isRetaining() {
    return isRetaining;
  }

  /** Gives all pages back. */
  void trim() {
    advise(MADV_DONTNEED);
    if (isRetaining) {
      isRetaining = false;
      RETAINING.release();
    }
  }

  private void advise(int advice) {
    var _ = Libc.call("madvise", address, BYTES, advice);
  }

  @Override
  public void close() {
    arena.close();
    trim();
    var _ = Libc.callForLong("free", address);
  }
}
