package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.io.CommitPriority;
import dev.trivet.extents.io.DiskThreads;
import dev.trivet.extents.io.DiskThreads.Pending;
import dev.trivet.extents.io.DiskThreads.Task;
import dev.trivet.extents.io.DiskThreads.Work;
import dev.trivet.peer.frames.BufferQuota;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;

/** The threads and buffers for a node's extent files, and their limits. Thread-safe. */
final class Disk {
  /** The capacity of the buffers of {@link #withBuffer}. */
  static final int BUFFER_BYTES = 256 << 10;

  /**
   * The longest direct write while commits arrive. A sync makes several requests to the device, and
   * each of them waits for the write that is ahead of it.
   */
  static final int STEP_BYTES = 128 << 10;

  private final DiskThreads operations = new DiskThreads(8);

  /** Syncs have their own limit, because an fsync may take a second and must not block reads. */
  private final DiskThreads syncs = new DiskThreads(6);

  private final DiskThreads directWrites = new DiskThreads(6);

  /** Separate, so that a small extent does not wait for large ones to reach the disk. */
  private final DiskThreads cachedWrites = new DiskThreads(4);

  /**
   * At most one per operation. Direct, because the JDK would otherwise copy through its own buffer.
   */
  private final Deque<ByteBuffer> buffers = new ConcurrentLinkedDeque<>();

  /** Held for a large write while commits arrive, so that their syncs wait for at most one. */
  private final Semaphore onlyWrite = new Semaphore(1, true);

  /** For the chunks that repairs and moves receive. */
  final BufferQuota copyBuffers = BufferQuota.large(4);

  final CommitPriority priority;

  Disk() {
    this(InstantSource.system());
  }

  Disk(InstantSource clock) {
    this.priority = new CommitPriority(clock);
  }

  <T> T call(Work<T> work) throws IOException {
    return operations.call(work);
  }

  /** For work that takes less time than passing it to another thread. */
  <T> T callInPlace(Work<T> work) throws IOException {
    return operations.callInPlace(work);
  }

  /** Disk work that needs a buffer. */
  @FunctionalInterface
  interface BufferedWork<T> {
    T run(ByteBuffer empty) throws IOException;
  }

  /** Lends the work a buffer, which it must not retain. */
  <T> T withBuffer(BufferedWork<T> work) throws IOException {
    return operations.callInPlace(() -> {
      ByteBuffer free = buffers.pollFirst();
      ByteBuffer buffer = free == null ? allocateBuffer() : free.clear();
      try {
        return work.run(buffer);
      } finally {
        buffers.addFirst(buffer);
      }
    });
  }

  /**
   * Starts at a page boundary, as a large extent's payload does. On some AMD processors, the
   * kernel's copy is four times slower if its target lies a few bytes further into a page.
   */
  private static ByteBuffer allocateBuffer() {
    return ByteBuffer.allocateDirect(BUFFER_BYTES + BufferQuota.ALIGNMENT - 1)
        .alignedSlice(BufferQuota.ALIGNMENT);
  }

  void run(Task task) throws IOException {
    operations.run(task);
  }

  /** Runs work that waits until bytes are durable. */
  void sync(Task task) throws IOException {
    syncs.run(task);
  }

  /** Like {@link #sync}, in the background. */
  Pending startSync(Task task) {
    return syncs.start(task);
  }

  /** A file that is written without the page cache. */
  @FunctionalInterface
  interface DirectFile {
    void write(ByteBuffer bytes, long offset) throws IOException;
  }

  /** Writes aligned bytes, in small steps while commits arrive. */
  void writeDirect(DirectFile file, ByteBuffer bytes, long offset) throws IOException {
    if (!priority.isServingCommits()) {
      directWrites.run(() -> file.write(bytes, offset));
      return;
    }
    onlyWrite.acquireUninterruptibly();
    try {
      directWrites.run(() -> {
        for (int done = 0; done < bytes.remaining(); done += STEP_BYTES) {
          int length = Math.min(STEP_BYTES, bytes.remaining() - done);
          file.write(bytes.slice(bytes.position() + done, length), offset + done);
        }
      });
    } finally {
      onlyWrite.release();
    }
  }

  /** Runs a write to the page cache. */
  void writeCached(Task task) throws IOException {
    cachedWrites.run(task);
  }

  /** Whether bytes that were written cannot be read back. */
  static boolean isUnreadable(IOException failure) {
    return SystemError.EIO.caused(failure);
  }

  /** {@code NO_SPACE} when the disk is full, {@code INTERNAL} for all else. */
  static TrivetException failure(String operation, IOException cause) {
    if (SystemError.ENOSPC.caused(cause) || SystemError.EDQUOT.caused(cause)) {
      return ErrorCode.NO_SPACE.exception(ErrorCode.NO_SPACE.text(), cause);
    }
    return ErrorCode.INTERNAL.exception(operation + " failed: " + cause, cause);
  }
}
