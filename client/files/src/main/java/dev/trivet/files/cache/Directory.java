package dev.trivet.files.cache;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The cached names of one directory.
 *
 * <p>The directory is scanned in name order. Invariant: every existing name up to {@code scannedTo}
 * (every name, once {@code isScanned}) is in {@code present} or has its hash in {@code evicted}. So
 * a name can be known not to exist even if the directory is too large for the cache.
 */
final class Directory {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final long OVERHEAD_BYTES = 200;

  /** A name, or with inode 0 the fact that the name does not exist. */
  static final class Name extends Cached {
    private static final long OVERHEAD_BYTES = 190;

    final Inode directory;
    final DirectoryName value;

    Name(Inode directory, DirectoryName value) {
      this.directory = directory;
      this.value = value;
    }

    @Override
    long heapBytes() {
      return OVERHEAD_BYTES + value.name().size();
    }

    @Override
    boolean isPinned() {
      return false;
    }
  }

  private final NavigableMap<ByteString, Name> present = new TreeMap<>(ORDER);
  private final Map<ByteString, Name> absent = new TreeMap<>(ORDER);
  private final NameHashes evicted = new NameHashes();
  private ByteString scannedTo = ByteString.EMPTY;
  private boolean isScanned;

  /** The inode number of the parent; 0 if it is not known yet. */
  long parent;

  @Nullable Name get(ByteString name) {
    Name found = present.get(name);
    return found != null ? found : absent.get(name);
  }

  /** Returns the entry that was replaced, if any. */
  @Nullable Name put(Name entry) {
    ByteString name = entry.value.name();
    boolean exists = entry.value.inode() != 0;
    Name replaced = (exists ? present : absent).put(name, entry);
    return replaced != null ? replaced : (exists ? absent : present).remove(name);
  }

  void evict(Name entry) {
    ByteString name = entry.value.name();
    if (present.remove(name) == null) {
      absent.remove(name);
    } else if (isCovered(name)) {
      evicted.add(name);
    }
  }

  /** Starts again with nothing known, and returns the removed entries. */
  List<Name> clear() {
    List<Name> removed = new ArrayList<>(present.values());
    removed.addAll(absent.values());
    present.clear();
    absent.clear();
    evicted.clear();
    scannedTo = ByteString.EMPTY;
    isScanned = false;
    parent = 0;
    return removed;
  }

  /** Whether a name that is not cached certainly does not exist. */
  boolean excludes(ByteString name) {
    return isCovered(name) && !evicted.mayContain(name);
  }

  private boolean isCovered(ByteString name) {
    return isScanned || ORDER.compare(name, scannedTo) <= 0;
  }

  boolean isScanned() {
    return isScanned;
  }

  ByteString scannedTo() {
    return scannedTo;
  }

  /**
   * Records that all names of a range are cached now.
   *
   * @param last null for the end of the directory
   */
  void scanned(ByteString after, @Nullable ByteString last) {
    if (!isCovered(after)) {
      return;
    }
    if (last == null) {
      isScanned = true;
      if (after.isEmpty()) {
        evicted.clear();
      }
    } else if (ORDER.compare(last, scannedTo) > 0) {
      scannedTo = last;
    }
  }

  /** The next names; null if the cache cannot tell. */
  @Nullable NamePage listIfKnown(ByteString after, int limit) {
    if (!evicted.isEmpty() || !isCovered(after)) {
      return null;
    }
    NamePage page = list(after, isScanned ? null : scannedTo, limit);
    return page.names().isEmpty() && !isScanned ? null : page;
  }

  /** The cached names in a range, which is open-ended if {@code last} is null. */
  NamePage list(ByteString after, @Nullable ByteString last, int limit) {
    Map<ByteString, Name> range =
        last == null ? present.tailMap(after, false) : present.subMap(after, false, last, true);
    // Not a stream: it would count the whole range first.
    List<DirectoryName> names = new ArrayList<>();
    for (Name entry : range.values()) {
      if (names.size() == limit) {
        return new NamePage(names, false);
      }
      names.add(entry.value);
    }
    return new NamePage(names, last == null);
  }

  boolean hasExistingName() {
    return !present.isEmpty();
  }

  boolean hasCachedNames() {
    return !present.isEmpty() || !absent.isEmpty();
  }

  /** Without the names, which are counted separately. */
  long heapBytes() {
    return OVERHEAD_BYTES + evicted.heapBytes();
  }
}
