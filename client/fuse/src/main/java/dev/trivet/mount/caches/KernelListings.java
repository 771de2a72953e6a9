package dev.trivet.mount.caches;

import com.google.common.hash.HashCode;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import dev.trivet.files.posix.FileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the kernel keep the listings of small directories that programs list again and again.
 *
 * <p>The kernel has one listing for each directory, in its pages. A <em>caching handle</em>, which
 * is one with FOPEN_CACHE_DIR, fills it from the responses that it gets. The empty response at the
 * end completes it, and from then on caching handles read it without a request, until a page is
 * missing or the kernel itself changes the directory.
 *
 * <ul>
 *   <li>A directory has at most one caching handle, because positions are valid only in one handle.
 *   <li>An open keeps the listing only if it has the directory's present content. This does not
 *       rely on FOPEN_KEEP_CACHE, whose absence some kernels ignore for directories.
 *   <li>While the handle is open, another mount's change drops the listing, because rewinddir(3)
 *       sends no request. If the change overtakes a response, the last response drops it.
 * </ul>
 *
 * <p>On an exclusive volume, the kernel makes every change itself. So each small directory gets a
 * caching handle, an open drops nothing, and the listing outlives what is remembered of it here.
 *
 * <p>Dropping waits while the handle copies names to its program, which a page fault can prolong.
 * So it needs another thread unless the handle is closed or waits for a response. Thread-safe.
 */
public final class KernelListings {
  /** Each open of a larger directory would take longer to compare its content. */
  public static final int MAX_NAMES = 200;

  /** The bit that marks a caching handle, also for the process that resumes the mount. */
  public static final long CACHING_HANDLE = 1L << 63;

  /** A listing is read again once its names have expired, which saves a lookup of each. */
  private static final Duration KEPT = Duration.ofSeconds(FileSystem.CACHE_SECONDS);

  private static final Duration FREQUENT = KEPT.multipliedBy(2);
  private static final int MAX_DIRECTORIES = 256;

  private static final class Listing {
    /** When a handle last reached the end. */
    long listedNanos;

    /** At the last open or the last end of a fill; null if it is unknown or too large. */
    @Nullable HashCode content;

    /** Whether the kernel may have a complete listing, which then has that content. */
    boolean isKept;

    boolean isFilling;

    /** Whether the running fill may mix states of the directory, or have an outdated one. */
    boolean isSpoiled;
  }

  private final LongConsumer dropPages;
  private final Executor background;
  private final LongSupplier nanoTime;
  private final boolean isExclusive;

  /** The directories without a caching handle; oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Listing> idle = new BoundedMap<>(MAX_DIRECTORIES);

  @GuardedBy("this") private final Map<Long, Listing> open = new HashMap<>();

  /** The positions of the changes whose drop is running. */
  @GuardedBy("this") private final List<Long> dropping = new ArrayList<>();

  /**
   * @param dropPages makes the kernel drop the pages of a directory
   */
  public KernelListings(
      LongConsumer dropPages, Executor background, LongSupplier nanoTime, boolean isExclusive) {
    this.isExclusive = isExclusive;
    this.dropPages = dropPages;
    this.background = background;
    this.nanoTime = nanoTime;
  }

  public static boolean isCaching(long handle) {
    return (handle & CACHING_HANDLE) != 0;
  }

  /** Takes on the caching handles of the previous process, which has missed some changes. */
  public synchronized void inherit(Collection<Long> directories) {
    for (long directory : directories) {
      Listing listing = new Listing();
      listing.isKept = true;
      listing.isFilling = true;
      open.put(directory, listing);
      changed(directory, 0);
    }
  }

  /** A handle that does not cache has reached the end of a small directory. */
  public synchronized void listed(long directory) {
    if (!open.containsKey(directory)) {
      Listing listing = idle.getOrDefault(directory, new Listing());
      listing.listedNanos = nanoTime.getAsLong();
      idle.putLast(directory, listing);
    }
  }

  /**
   * Returns whether a new handle is a caching one. It then needs a {@link #close}.
   *
   * @param content reads the directory, or returns null if that fails or it is too large
   */
  public boolean open(long directory, Supplier<@Nullable HashCode> content) {
    // The handle counts as open before the content is read, so that no change is missed.
    Listing listing = reserve(directory);
    if (listing == null) {
      return false;
    }
    boolean isCaching = false;
    try {
      isCaching = isExclusive ? content.get() != null : isUnchanged(listing, content.get());
    } finally {
      if (!isCaching) {
        close(directory);
      }
    }
    if (isCaching && !isExclusive && !keep(listing)) {
      dropPages.accept(directory);
    }
    return isCaching;
  }

  private synchronized @Nullable Listing reserve(long directory) {
    Listing listing = idle.get(directory);
    boolean isWanted = isExclusive || (listing != null && isWithin(listing, FREQUENT));
    if (!isWanted || open.containsKey(directory) || open.size() >= MAX_DIRECTORIES) {
      return null;
    }
    listing = listing == null ? new Listing() : listing;
    idle.remove(directory);
    open.put(directory, listing);
    return listing;
  }

  private synchronized boolean isUnchanged(Listing listing, @Nullable HashCode content) {
    boolean isUnchanged = content != null && content.equals(listing.content);
    listing.content = content;
    listing.isKept &= isUnchanged;
    return isUnchanged;
  }

  private synchronized boolean keep(Listing listing) {
    listing.isKept &= isWithin(listing, KEPT);
    return listing.isKept;
  }

  /** The caching handle reads from the start. Must be called before the directory is read. */
  public synchronized void beginFill(long directory) {
    Listing listing = open.get(directory);
    if (listing != null) {
      // The kernel continues an unfinished listing instead of starting again.
      listing.isSpoiled = listing.isFilling;
      listing.isFilling = true;
    }
  }

  /**
   * The caching handle is about to get the empty response.
   *
   * @param content of the names that it has got; null if they are too many
   */
  public void endFill(long directory, @Nullable HashCode content) {
    if (!complete(directory, content)) {
      dropPages.accept(directory);
    }
  }

  private synchronized boolean complete(long directory, @Nullable HashCode content) {
    Listing listing = open.get(directory);
    if (listing == null) {
      return false;
    }
    listing.isKept = listing.isFilling && !listing.isSpoiled && content != null;
    listing.isFilling = false;
    listing.content = content;
    listing.listedNanos = nanoTime.getAsLong();
    return listing.isKept;
  }

  /** The caching handle is closed, or the kernel has not got it. */
  public synchronized void close(long directory) {
    Listing listing = open.remove(directory);
    if (listing != null) {
      listing.isKept &= !listing.isFilling;
      idle.putLast(directory, listing);
    }
  }

  /** Another mount has changed an inode, which need not be a directory. Does not block. */
  public synchronized void changed(long inode, long position) {
    Listing listing = open.getOrDefault(inode, idle.get(inode));
    if (listing == null) {
      return;
    }
    boolean mayBeRead = listing.isKept && open.containsKey(inode);
    listing.isSpoiled = true;
    listing.isKept = false;
    if (mayBeRead) {
      dropping.add(position);
      background.execute(() -> drop(inode, position));
    }
  }

  /** This mount may have changed some directory, although the kernel has got an error. */
  public synchronized void changedUnnoticed() {
    List.copyOf(open.keySet()).forEach(directory -> changed(directory, 0));
  }

  private void drop(long directory, Long position) {
    try {
      dropPages.accept(directory);
    } finally {
      synchronized (this) {
        dropping.remove(position);
      }
    }
  }

  /** Whether the kernel has no listing that a change up to a position has outdated. */
  public synchronized boolean hasDropped(long position) {
    return dropping.stream().allMatch(each -> each > position);
  }

  private boolean isWithin(Listing listing, Duration time) {
    return nanoTime.getAsLong() - listing.listedNanos < time.toNanos();
  }
}
