package dev.trivet.files.content;

import dev.trivet.client.internal.session.SessionRetries;
import dev.trivet.errors.TrivetException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of unstored data across all mounts that share this budget. A file may use as
 * much as it leaves free for all others, so there is always room for the next file, even if
 * another's data cannot be stored. Thread-safe; each thread may exceed the limit by one request.
 */
public final class WriteMemory {
  private static final long LARGEST_BYTES = 64 << 20;
  private static final int HEAP_PARTS = 4;

  private final long limitBytes;
  private final AtomicLong heldBytes = new AtomicLong();

  public WriteMemory(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** For all mounts of this process together: a part of its heap. */
  public static WriteMemory ofHeap() {
    return new WriteMemory(Math.min(LARGEST_BYTES, Runtime.getRuntime().maxMemory() / HEAP_PARTS));
  }

  /** Reserves bytes, or releases them if the number is negative. */
  public void add(long bytes) {
    heldBytes.addAndGet(bytes);
  }

  /**
   * Writes back files, the largest first, until the writer has room for more bytes.
   *
   * @param files the files of the same mount that hold data now
   * @return false if there is still no room after everything possible was stored, because others
   *     use it
   * @throws TrivetException the rejection of the writer's own data, or that the cluster is
   *     unavailable
   */
  boolean makeRoom(OpenFile writer, int bytes, Supplier<List<OpenFile>> files) {
    Set<OpenFile> rejected = new HashSet<>();
    while (writer.heldBytes() + bytes > limitBytes - heldBytes.get()) {
      OpenFile largest = largest(files.get(), rejected);
      if (largest == null) {
        return false;
      }
      try {
        largest.freeMemory();
      } catch (TrivetException e) {
        if (largest == writer || SessionRetries.isRetried(e.code())) {
          throw e;
        }
        rejected.add(largest);
      }
    }
    return true;
  }

  private static @Nullable OpenFile largest(List<OpenFile> files, Set<OpenFile> rejected) {
    return files.stream()
        .filter(file -> !rejected.contains(file) && file.heldBytes() > 0)
        .max(Comparator.comparingLong(OpenFile::heldBytes))
        .orElse(null);
  }
}
