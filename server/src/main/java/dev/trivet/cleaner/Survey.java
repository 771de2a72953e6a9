package dev.trivet.cleaner;

import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.SliceScan;
import dev.trivet.state.volumes.SliceScan.FileSlice;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.store.Rows;
import java.util.Collection;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Sums the live bytes of a volume's extents by reading its slices. To bound its memory it counts
 * only a window: the lowest extent ids from a given one on. Writes during the survey make the sums
 * approximate.
 */
final class Survey {
  private final CleanerPolicy policy;
  private final SliceScan scan;
  private final ExtentId windowStart;
  private final TreeMap<ExtentId, ExtentUse> extents = new TreeMap<>();

  /** The lowest id that did not fit; null while all did. */
  private @Nullable ExtentId windowEnd;

  private long slices;
  private long inlineBytes;
  private long savedInlineBytes;

  /** How much of one extent is used. */
  static final class ExtentUse {
    final ExtentId id;
    final long sizeBytes;

    /** Includes the saved bytes. May exceed the size, because slices can share bytes. */
    long liveBytes;

    /** Of the slices that are saved for snapshots. */
    long savedBytes;

    long slices;

    private ExtentUse(ExtentId id, long sizeBytes) {
      this.id = id;
      this.sizeBytes = sizeBytes;
    }

    long deadBytes() {
      return Math.max(0, sizeBytes - liveBytes);
    }

    /** An upper bound, because a saved slice often overlaps what is left of it in the file. */
    long snapshotBytes() {
      return Math.clamp(sizeBytes - (liveBytes - savedBytes), 0, savedBytes);
    }
  }

  Survey(CleanerPolicy policy, long volume, ExtentId windowStart) {
    this.policy = policy;
    this.scan = new SliceScan(volume);
    this.windowStart = windowStart;
  }

  /** Whether a slice is inline and would be better off in an extent. */
  static boolean isMovableInline(CleanerPolicy policy, Slice slice) {
    return slice.hasInline()
        && (slice.getOffset() > 0 || slice.getLength() >= policy.smallFileBytes());
  }

  void readPage(Rows rows) {
    for (FileSlice each : scan.nextPage(rows, policy.pageRows())) {
      slices++;
      if (each.isSaved()) {
        savedInlineBytes += each.slice().getInline().size();
      }
      if (each.slice().hasExtent()) {
        count(rows, each);
      } else if (isMovableInline(policy, each.slice())) {
        inlineBytes += each.slice().getLength() + SpaceIndex.INLINE_ROW_BYTES;
      }
    }
  }

  boolean isDone() {
    return scan.isAtEnd();
  }

  /** Where the next window starts; null if this is the last. */
  @Nullable ExtentId windowEnd() {
    return windowEnd;
  }

  Collection<ExtentUse> extents() {
    return extents.values();
  }

  long slices() {
    return slices;
  }

  long inlineBytes() {
    return inlineBytes;
  }

  /** The bytes of this window that only snapshots use. The first window counts the inline ones. */
  long snapshotBytes() {
    return extents.values().stream().mapToLong(ExtentUse::snapshotBytes).sum()
        + (windowStart.equals(new ExtentId(0, 0)) ? savedInlineBytes : 0);
  }

  private void count(Rows rows, FileSlice each) {
    Slice slice = each.slice();
    ExtentId id = ExtentId.of(slice.getExtent().getExtentId());
    if (id.compareTo(windowStart) < 0 || (windowEnd != null && id.compareTo(windowEnd) >= 0)) {
      return;
    }
    ExtentUse use = extents.computeIfAbsent(id, _ -> new ExtentUse(id, sizeOf(rows, id)));
    use.liveBytes += slice.getLength();
    use.savedBytes += each.isSaved() ? slice.getLength() : 0;
    use.slices++;
    if (extents.size() > policy.windowExtents()) {
      windowEnd = extents.lastKey();
      extents.remove(windowEnd);
    }
  }

  private static long sizeOf(Rows rows, ExtentId id) {
    ExtentRecord record = ObjectQueries.extent(rows, id);
    if (record == null) {
      throw new IllegalStateException("a slice refers to extent " + id + ", which has no row");
    }
    return record.getSizeBytes();
  }
}
