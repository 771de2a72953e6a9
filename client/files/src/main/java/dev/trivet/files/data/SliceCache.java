package dev.trivet.files.data;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.files.memory.Budget;
import dev.trivet.frames.ExtentSlice;
import dev.trivet.proto.files.Slice;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@link SliceWindow}s of all mounts, within one budget. The least recently read is evicted
 * first, which also removes those of mounts that have ended.
 *
 * <p>Loading a window costs more than one read without it, so it is loaded only after repeated
 * misses. A load is discarded if its window changes meanwhile. Thread-safe.
 */
final class SliceCache {
  static final SliceCache PROCESS = new SliceCache(Budget.heapPart(16, 64 << 20));

  private static final int WINDOW_COST_BYTES = 256;
  private static final int SLICE_COST_BYTES = 56;
  private static final int MISSES_TO_LOAD = 2;

  /** Also applies while the cache is full, when a window may be evicted before it is used. */
  private static final int MISSES_TO_RELOAD = 32;

  private final long maxBytes;

  @GuardedBy("this") private final NavigableMap<Key, Cached> windows = new TreeMap<>();

  @GuardedBy("this") private final SequencedSet<Cached> byLastRead = new LinkedHashSet<>();

  @GuardedBy("this") private long bytes;

  @GuardedBy("this") private long mounts;

  /** A file of a mount. */
  record FileId(long mount, long inode) {}

  /**
   * A node's slices for a window.
   *
   * @param maxIndex they contain no change after this log index
   */
  record Loaded(List<ExtentSlice> slices, long maxIndex) {}

  /** Fetches the window at an offset, with all changes that were reported before the call. */
  interface Loader {
    @Nullable Loaded load(long inode, long start);
  }

  private record Key(long mount, long inode, long start) implements Comparable<Key> {
    Key(FileId file, long start) {
      this(file.mount(), file.inode(), start);
    }

    @Override
    public int compareTo(Key other) {
      if (mount != other.mount) {
        return Long.compare(mount, other.mount);
      }
      return inode != other.inode
          ? Long.compare(inode, other.inode)
          : Long.compare(start, other.start);
    }
  }

  private static final class Cached {
    final Key key;
    SliceWindow window = new SliceWindow(List.of());
    long loadedIndex;
    int missesLeft;

    /** Increases with each change, and with the eviction. */
    long version;

    Cached(Key key, int missesLeft) {
      this.key = key;
      this.missesLeft = missesLeft;
    }

    long cost() {
      return WINDOW_COST_BYTES + (long) SLICE_COST_BYTES * window.size();
    }
  }

  SliceCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** A number for {@link FileId#mount} that is never reused. */
  synchronized long newMount() {
    return ++mounts;
  }

  synchronized long bytes() {
    return bytes;
  }

  /** The slices that cover a range within one window; none if they are unknown. */
  List<ExtentSlice> find(FileId file, long from, long to, Loader loader) {
    Cached cached;
    long version;
    synchronized (this) {
      cached = touch(new Key(file, SliceWindow.startOf(from)));
      List<ExtentSlice> found = cached.window.find(from, to);
      if (!found.isEmpty() || --cached.missesLeft > 0) {
        return found;
      }
      cached.missesLeft = MISSES_TO_RELOAD;
      version = cached.version;
    }
    Loaded loaded = loader.load(file.inode(), cached.key.start());
    synchronized (this) {
      if (loaded == null || cached.version != version) {
        return List.of();
      }
      bytes -= cached.cost();
      cached.window = new SliceWindow(loaded.slices());
      cached.loadedIndex = loaded.maxIndex();
      changed(cached);
      evict();
      return cached.window.find(from, to);
    }
  }

  /**
   * Records a write.
   *
   * @param appliedAfter a log index before its command; 0 if the outcome is unknown
   */
  synchronized void written(FileId file, Slice slice, long appliedAfter) {
    long from = slice.getOffset();
    long to = from + slice.getLength();
    for (Cached cached : overlapping(file, from, to)) {
      long start = cached.key.start();
      // A window that was loaded after the command may have another mount's later write.
      boolean isKnown =
          slice.hasExtent() && cached.loadedIndex != 0 && cached.loadedIndex <= appliedAfter;
      bytes -= cached.cost();
      cached.window.replace(
          from, to, isKnown ? ExtentSlice.of(slice).clip(start, start + SliceWindow.BYTES) : null);
      changed(cached);
    }
    evict();
  }

  /** Drops the windows that overlap a range. */
  synchronized void forget(FileId file, long from, long to) {
    List.copyOf(overlapping(file, from, to)).forEach(this::remove);
  }

  synchronized void forgetMount(long mount) {
    Key first = new Key(mount, Long.MIN_VALUE, 0);
    List.copyOf(windows.subMap(first, new Key(mount + 1, Long.MIN_VALUE, 0)).values())
        .forEach(this::remove);
  }

  @GuardedBy("this") private Collection<Cached> overlapping(FileId file, long from, long to) {
    return from < 0 || from >= to
        ? List.of()
        : windows.subMap(new Key(file, SliceWindow.startOf(from)), new Key(file, to)).values();
  }

  @GuardedBy("this") private Cached touch(Key key) {
    Cached cached = windows.get(key);
    if (cached == null) {
      cached = new Cached(key, bytes > maxBytes * 7 / 8 ? MISSES_TO_RELOAD : MISSES_TO_LOAD);
      windows.put(key, cached);
      bytes += cached.cost();
    }
    byLastRead.addLast(cached);
    evict();
    return cached;
  }

  @GuardedBy("this") private void changed(Cached cached) {
    cached.version++;
    bytes += cached.cost();
  }

  @GuardedBy("this") private void evict() {
    while (bytes > maxBytes) {
      remove(byLastRead.getFirst());
    }
  }

  @GuardedBy("this") private void remove(Cached cached) {
    cached.version++;
    bytes -= cached.cost();
    windows.remove(cached.key);
    byLastRead.remove(cached);
  }
}
