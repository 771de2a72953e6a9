package dev.trivet.mount.requests;

import com.google.protobuf.ByteString;
import dev.trivet.files.cache.DirectoryName;
import dev.trivet.files.cache.Listing;
import dev.trivet.proto.resume.OpenDirectory;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One open directory. Names are numbered in the order in which they were first listed, and the
 * pages that were listed are retained, so a position from telldir stays valid when names are added
 * or removed.
 *
 * <p>The streams of the process share a memory limit. Beyond it a stream drops the names of its
 * oldest pages; a seek into such a page lists again from where the page began. Not thread-safe.
 */
public final class DirectoryStream {
  private static final long MAX_RETAINED_BYTES = 8 << 20;
  private static final int NAME_OVERHEAD_BYTES = 80;

  /** The kernel may ask again for the end of its last reply, which is at most 128 KiB. */
  private static final int MIN_RETAINED_NAMES = 4096;

  private static final class Page {
    final ByteString last;
    final int count;
    @Nullable List<DirectoryName> names;

    Page(List<DirectoryName> names) {
      this.last = names.getLast().name();
      this.count = names.size();
      this.names = names;
    }
  }

  private final AtomicLong retainedBytes;

  /** By the number of their first name. */
  private final NavigableMap<Long, Page> pages = new TreeMap<>();

  /** Continues after the last page; null until it is needed. */
  private @Nullable Listing listing;

  /** The pages from this number on have their names. */
  private long retainedFrom;

  /** The number at which the last read began. The kernel continues at or after it. */
  long lastRead;

  /**
   * @param retainedBytes the memory used by all streams of the process
   */
  public DirectoryStream(AtomicLong retainedBytes) {
    this.retainedBytes = retainedBytes;
  }

  /** Forgets all positions and frees their memory. */
  public void rewind() {
    dropFrom(0);
  }

  /** The names that a program may yet be given again, for the process that resumes the mount. */
  public OpenDirectory.Builder save() {
    OpenDirectory.Builder saved = OpenDirectory.newBuilder();
    long first = Math.max(retainedFrom, Objects.requireNonNullElse(pages.floorKey(lastRead), 0L));
    for (Page page : pages.tailMap(first, true).values()) {
      for (DirectoryName each : Objects.requireNonNull(page.names)) {
        saved.addNamesBuilder().setName(each.name()).setInode(each.inode()).setMode(each.mode());
      }
    }
    return saved.setFirst(first);
  }

  /** Called before the first read. */
  public void restore(OpenDirectory saved) {
    retainedFrom = saved.getFirst();
    lastRead = saved.getFirst();
    var _ =
        add(
            saved.getFirst(),
            saved.getNamesList().stream()
                .map(each -> new DirectoryName(each.getName(), each.getInode(), each.getMode()))
                .toList());
  }

  /** The name with the given number, or null after the last one. May block. */
  public @Nullable DirectoryName get(long number, Listing.Source source) {
    if (listing != null) {
      listing = listing.keepAhead(source);
    }
    while (true) {
      Map.Entry<Long, Page> floor = pages.floorEntry(number);
      if (floor == null) {
        // A restored stream has later pages, whose numbers may no longer fit.
        rewind();
        if (!add(0, next(ByteString.EMPTY, source))) {
          return null;
        }
        continue;
      }
      Page page = floor.getValue();
      long index = number - floor.getKey();
      if (index >= page.count) {
        if (!add(floor.getKey() + page.count, next(page.last, source))) {
          return null;
        }
      } else if (page.names != null) {
        return page.names.get((int) index);
      } else {
        dropFrom(floor.getKey());
      }
    }
  }

  private List<DirectoryName> next(ByteString after, Listing.Source source) {
    Listing.Batch batch = (listing == null ? new Listing(after) : listing).next(source);
    listing = batch.rest();
    return batch.names();
  }

  private boolean add(long first, List<DirectoryName> names) {
    if (names.isEmpty()) {
      return false;
    }
    pages.put(first, new Page(names));
    retainedBytes.addAndGet(heapBytes(names));
    while (retainedBytes.get() > MAX_RETAINED_BYTES && retainedFrom < first) {
      Page oldest = Objects.requireNonNull(pages.get(retainedFrom));
      if (retainedFrom + oldest.count > lastRead && first - retainedFrom <= MIN_RETAINED_NAMES) {
        break;
      }
      release(oldest);
      retainedFrom += oldest.count;
    }
    return true;
  }

  private void dropFrom(long number) {
    Map<Long, Page> dropped = pages.tailMap(number, true);
    dropped.values().forEach(this::release);
    dropped.clear();
    listing = null;
    retainedFrom = Math.min(retainedFrom, number);
  }

  private void release(Page page) {
    if (page.names != null) {
      retainedBytes.addAndGet(-heapBytes(page.names));
      page.names = null;
    }
  }

  private static long heapBytes(List<DirectoryName> names) {
    return names.stream().mapToLong(each -> NAME_OVERHEAD_BYTES + each.name().size()).sum();
  }
}
