package dev.trivet.extents;

import com.google.common.collect.MapMaker;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Says which extents are complete and durable on this disk. The directory itself is the index, so
 * nothing is loaded at startup, and no crash can leave an index that differs from the files.
 *
 * <p>Memory holds only what the directory cannot tell, which is that a file is not synced yet or is
 * about to go, and a fixed number of recent results. Reading an extent again, or applying the
 * command that names a new one, therefore needs no system call.
 *
 * <p>A node caches 16,384 recent results, and lists a partition's directory to check many ids at
 * once.
 *
 * <p>Thread-safe. The lock is never held during I/O.
 */
final class ExtentIndex {
  /** Four times as many as {@link OpenExtents} holds, in about 2 MiB. */
  static final int CACHED = 16_384;

  private static final int STRIPES = 1024;

  /** Reading this many names of a directory costs less than loading one inode from the disk. */
  private static final int NAMES_PER_LOOKUP = 32;

  private static final int MIN_IDS_FOR_LISTING = 8;

  private final ExtentDirectory files;

  /** The tokens that {@link #recent} or a reader refers to. Changed under the lock. */
  private final Map<ExtentId, Copy> known = new MapMaker().weakValues().makeMap();

  @GuardedBy("this") private final Deque<Copy> recent = new ArrayDeque<>();

  @GuardedBy("this") private final Set<ExtentId> arriving = new HashSet<>();

  @GuardedBy("this") private final Set<ExtentId> leaving = new HashSet<>();

  /** Counts the arrivals and removals that began. A lookup that overlaps one is repeated. */
  @GuardedBy("this") private final long[] changes = new long[STRIPES];

  /**
   * The token of a file, compared by identity. A file keeps its token while anything refers to
   * that, and a replacement gets a new one.
   */
  static final class Copy {
    /** 0 if only the file knows it. */
    final long sizeBytes;

    private Copy(long sizeBytes) {
      this.sizeBytes = sizeBytes;
    }
  }

  ExtentIndex(ExtentDirectory files) {
    this.files = files;
  }

  /** Returns null if the extent is not here. */
  @Nullable Copy find(ExtentId id) {
    Copy cached = known.get(id);
    if (cached != null) {
      return cached;
    }
    while (true) {
      long before;
      synchronized (this) {
        if (isChanging(id)) {
          return null;
        }
        before = changes[stripe(id)];
      }
      if (!files.hasIntact(id)) {
        return null;
      }
      synchronized (this) {
        if (changes[stripe(id)] == before) {
          Copy found = known.get(id);
          return found != null ? found : remember(id, 0);
        }
      }
    }
  }

  /** Whether this token's file has been neither removed nor replaced. */
  boolean isCurrent(ExtentId id, Copy token) {
    return token.equals(known.get(id));
  }

  /**
   * Those of the extents that are here, by the disk and not by the cache. A directory is listed if
   * that is cheaper than a lookup for each.
   */
  Set<ExtentId> presentAmong(Collection<ExtentId> ids) {
    Set<ExtentId> present = new HashSet<>();
    ids.stream()
        .collect(Collectors.groupingBy(ExtentId::partition, Collectors.toCollection(HashSet::new)))
        .forEach((partition, wanted) -> addPresent(partition, wanted, present));
    present.removeIf(this::isChanging);
    return present;
  }

  private void addPresent(int partition, Set<ExtentId> wanted, Set<ExtentId> present) {
    if (wanted.size() >= MIN_IDS_FOR_LISTING) {
      try {
        Consumer<ExtentId> match =
            id -> {
              if (wanted.remove(id)) {
                present.add(id);
              }
            };
        if (files.listIntact(partition, (long) NAMES_PER_LOOKUP * wanted.size(), match)) {
          return;
        }
      } catch (IOException _) {
        // Single lookups may still work.
      }
    }
    wanted.stream().filter(files::hasIntact).forEach(present::add);
  }

  /** The lowest ids of a partition above a bound, in order. Lists the partition's directory. */
  List<ExtentId> page(int partition, @Nullable ExtentId after, int limit) throws IOException {
    NavigableSet<ExtentId> lowest = new TreeSet<>();
    var _ =
        files.listIntact(
            partition,
            Long.MAX_VALUE,
            id -> {
              if ((after == null || id.compareTo(after) > 0) && !isChanging(id)) {
                lowest.add(id);
                if (lowest.size() > limit) {
                  lowest.removeLast();
                }
              }
            });
    return List.copyOf(lowest);
  }

  /**
   * Grants the right to write an extent's file, until {@link #arrived} or {@link #gaveUp}.
   *
   * @return false if the extent is here, or is being written or removed
   */
  boolean beginArrival(ExtentId id) {
    while (true) {
      long before;
      synchronized (this) {
        if (isChanging(id)) {
          return false;
        }
        before = changes[stripe(id)];
      }
      if (find(id) != null) {
        return false;
      }
      synchronized (this) {
        if (changes[stripe(id)] == before) {
          changes[stripe(id)]++;
          return arriving.add(id);
        }
      }
    }
  }

  /** Records that the file and its directory entry are synced. */
  synchronized void arrived(ExtentId id, long sizeBytes) {
    boolean wasArriving = arriving.remove(id);
    assert wasArriving : "extent " + id + " arrived without having begun";
    var _ = remember(id, sizeBytes);
  }

  synchronized void gaveUp(ExtentId id) {
    arriving.remove(id);
  }

  synchronized boolean isArriving(ExtentId id) {
    return arriving.contains(id);
  }

  /** Makes an extent absent until {@link #endRemoval}, after which the directory decides again. */
  synchronized void beginRemoval(ExtentId id) {
    boolean isFirst = leaving.add(id);
    assert isFirst : "extent " + id + " is removed twice at once";
    changes[stripe(id)]++;
    known.remove(id);
  }

  synchronized void endRemoval(ExtentId id) {
    leaving.remove(id);
    // An upload that was discarded may have ended meanwhile.
    known.remove(id);
  }

  /** The cached token, without a look at the disk. */
  @Nullable Copy cached(ExtentId id) {
    return known.get(id);
  }

  private synchronized boolean isChanging(ExtentId id) {
    return arriving.contains(id) || leaving.contains(id);
  }

  @GuardedBy("this") private Copy remember(ExtentId id, long sizeBytes) {
    Copy copy = new Copy(sizeBytes);
    known.put(id, copy);
    if (recent.size() == CACHED) {
      recent.removeFirst();
    }
    recent.addLast(copy);
    return copy;
  }

  private static int stripe(ExtentId id) {
    return Math.floorMod(id.hashCode(), STRIPES);
  }
}
