package dev.trivet.cleaner;

import dev.trivet.common.ByteRanges;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.DeletedData;
import dev.trivet.state.volumes.SliceScan;
import dev.trivet.state.volumes.SliceScan.FileSlice;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.index.SliceKey;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.state.volumes.index.SpaceTotals;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One walk over all volumes and buckets that empties chosen extents, whatever share of them is
 * live. A slice with lost bytes stays where it is, and the others of its extent are moved. The
 * space index must be complete.
 */
final class RewriteRound {
  /** Chooses the extents of each volume. */
  interface Choice {
    /** The extent to look at after this one, or the first; null at the end of the volume. */
    @Nullable ExtentId after(SpaceIndex index, @Nullable ExtentId last);

    boolean takes(SpaceIndex index, ExtentId extent);
  }

  private record Queued(ExtentId extent, SliceKey key) {}

  private final CleanerPolicy policy;
  private final Store store;
  private final SliceCopier copier;
  private final ExtentStorage extents;
  private final Choice choice;

  /** Slices of the current volume: less than a batch, and those of one more extent. */
  private final Deque<Queued> queue = new ArrayDeque<>();

  /** What cannot be read of the queued extents, as far as that is known. */
  private final Map<ExtentId, ByteRanges> unreadable = new HashMap<>();

  /** 0 before the first. */
  private long volume;

  private boolean isAtEndOfVolume = true;
  private @Nullable ExtentId last;
  private long takenExtents;
  private long skippedExtents;
  private boolean hasMetOutage;

  RewriteRound(
      CleanerPolicy policy, Store store, SliceCopier copier, ExtentStorage extents, Choice choice) {
    this.policy = policy;
    this.store = store;
    this.copier = copier;
    this.extents = extents;
    this.choice = choice;
  }

  /**
   * Reads about a page of rows, or writes one extent. It may be repeated after an exception.
   *
   * @return false at the end
   */
  boolean step(Mode mode) {
    if (queue.size() >= policy.batch().slices() || (isAtEndOfVolume && !queue.isEmpty())) {
      moveBatch(mode);
      return true;
    }
    try (ReadView view = store.view()) {
      long rows = 0;
      while (rows < policy.pageRows() && queue.size() < policy.batch().slices()) {
        if (!isAtEndOfVolume) {
          rows += visitNextExtent(new SpaceIndex(view, volume));
        } else if (!queue.isEmpty()) {
          break;
        } else if (!enterNextVolume(view)) {
          return false;
        }
        rows++;
      }
    }
    return true;
  }

  long rewrittenExtents() {
    return Math.max(0, takenExtents - skippedExtents);
  }

  /** The chosen extents that still have slices. */
  long skippedExtents() {
    return skippedExtents;
  }

  /** Whether an extent was skipped only because a member did not respond. */
  boolean hasMetOutage() {
    return hasMetOutage;
  }

  private boolean enterNextVolume(Rows rows) {
    long previous = volume;
    SpaceTotals.forEach(rows, previous + 1, 1, (id, _) -> volume = id);
    last = null;
    unreadable.clear();
    isAtEndOfVolume = volume == previous;
    return !isAtEndOfVolume;
  }

  /** Returns about how many rows it has read. */
  private long visitNextExtent(SpaceIndex index) {
    ExtentId extent = choice.after(index, last);
    last = extent;
    if (extent == null) {
      isAtEndOfVolume = true;
      return 0;
    }
    if (!choice.takes(index, extent)) {
      return index.usageOf(extent).counts().getSlices() / 8;
    }
    takenExtents++;
    if (isUnfinished(index.rows())) {
      skippedExtents++;
      return 0;
    }
    List<SliceKey> slices = index.slicesIn(extent, DeletedData.MAX_SLICES + 1);
    skippedExtents += slices.size() > DeletedData.MAX_SLICES ? 1 : 0;
    slices.forEach(key -> queue.add(new Queued(extent, key)));
    return slices.size();
  }

  /** A restore or a new clone still adds slices to the extents that it has. */
  private boolean isUnfinished(Rows rows) {
    if (SmallObjects.isPseudoVolume(volume)) {
      return BucketRounds.isBeingRestored(rows, volume);
    }
    VolumeRecord record = VolumeQueries.volume(rows, volume);
    return record == null || record.getSnapshots().getOriginVolumeId() != 0;
  }

  private void moveBatch(Mode mode) {
    List<FileSlice> batch = new ArrayList<>();
    long bytes = 0;
    int visited = 0;
    try (ReadView view = store.view()) {
      for (Queued next : queue) {
        if (policy.batch().isReachedBy(bytes, 0, visited)) {
          break;
        }
        visited++;
        FileSlice found = SliceScan.find(view, volume, next.key());
        if (found != null && isReadableIn(next.extent(), found.slice())) {
          batch.add(found);
          bytes += found.slice().getLength();
        }
      }
    }
    ExtentId failed = batch.isEmpty() ? null : copier.move(volume, batch, mode);
    if (failed == null) {
      for (int i = 0; i < visited; i++) {
        queue.removeFirst();
      }
    } else if (unreadable.containsKey(failed)) {
      // More of it fails than the search has found.
      unreadable.put(failed, ByteRanges.upTo(Long.MAX_VALUE));
      hasMetOutage = true;
    } else {
      unreadable.put(failed, findUnreadable(failed));
      skippedExtents++;
    }
  }

  private boolean isReadableIn(ExtentId extent, Slice slice) {
    return slice.hasExtent()
        && SliceCopier.extentOf(slice).equals(extent)
        && !unreadable
            .getOrDefault(extent, ByteRanges.NONE)
            .overlaps(slice.getExtent().getOffset(), slice.getLength());
  }

  private ByteRanges findUnreadable(ExtentId id) {
    ExtentRecord record;
    try (ReadView view = store.view()) {
      record = ObjectQueries.extent(view, id);
    }
    try {
      return record == null ? ByteRanges.NONE : extents.lostRanges(id, record.getSizeBytes());
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.EXTENT_UNAVAILABLE && e.code() != ErrorCode.INVALID_RANGE) {
        throw e;
      }
      hasMetOutage |= e.code() == ErrorCode.EXTENT_UNAVAILABLE;
      return ByteRanges.upTo(Long.MAX_VALUE);
    }
  }
}
