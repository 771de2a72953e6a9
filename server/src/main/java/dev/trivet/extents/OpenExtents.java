package dev.trivet.extents;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.trivet.state.entry.ExtentId;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The most recently read extent files, kept open: opening one costs more than reading a page of it.
 * An evicted file is closed when its last reader is done. Thread-safe.
 */
final class OpenExtents {
  /** Enough for 32 GiB of a volume's 8 MiB extents. */
  private static final int MAX_FILES = 4096;

  private static final int DESCRIPTORS_PER_FILE = 8;
  private static final long PATH_CHECK_INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

  private final int limit;
  private final SequencedMap<ExtentId, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

  /** An open file. Each {@link #find} and {@link #add} is paired with one {@link #close}. */
  static final class Entry implements AutoCloseable {
    private final ExtentReader reader;

    /** Counts the cache and each reader. */
    private final AtomicInteger references = new AtomicInteger(2);

    private volatile long pathCheckedNanos = System.nanoTime();

    private Entry(ExtentReader reader) {
      this.reader = reader;
    }

    ExtentReader reader() {
      return reader;
    }

    /** True about once per interval: the caller then checks that the file still exists. */
    boolean claimPathCheck() {
      long now = System.nanoTime();
      if (now - pathCheckedNanos < PATH_CHECK_INTERVAL_NANOS) {
        return false;
      }
      pathCheckedNanos = now;
      return true;
    }

    @Override
    public void close() {
      if (references.decrementAndGet() == 0) {
        reader.close();
      }
    }
  }

  OpenExtents(int limit) {
    this.limit = limit;
  }

  /** A cache that takes at most an eighth of the process's file descriptors. */
  static OpenExtents withinDescriptorLimit() {
    long descriptors =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : 1024;
    return new OpenExtents(Math.clamp(descriptors / DESCRIPTORS_PER_FILE, 1, MAX_FILES));
  }

  /** Null if the extent is not open. */
  synchronized @Nullable Entry find(ExtentId id) {
    Entry entry = entries.get(id);
    if (entry == null || !entry.reader.isOpen()) {
      return null;
    }
    entry.references.incrementAndGet();
    return entry;
  }

  /** Takes over a reader. */
  Entry add(ExtentId id, ExtentReader reader) {
    Entry entry = new Entry(reader);
    Entry evicted;
    synchronized (this) {
      evicted = entries.put(id, entry);
      if (entries.size() > limit) {
        evicted = entries.pollFirstEntry().getValue();
      }
    }
    if (evicted != null) {
      evicted.close();
    }
    return entry;
  }

  void evict(ExtentId id) {
    Entry evicted;
    synchronized (this) {
      evicted = entries.remove(id);
    }
    // Outside the lock: closing an unlinked file frees its blocks, which may take a while.
    if (evicted != null) {
      evicted.close();
    }
  }

  synchronized void clear() {
    entries.values().forEach(Entry::close);
    entries.clear();
  }
}
