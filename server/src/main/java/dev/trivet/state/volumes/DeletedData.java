package dev.trivet.state.volumes;

import dev.trivet.common.ByteRanges;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.index.SliceKey;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the deleted data in one volume's extents or one bucket's packs. The space index must be
 * complete.
 */
public record DeletedData(Rows rows, long volume) {
  /** As many as the largest extent has blocks. */
  public static final int MAX_SLICES = 1 << 18;

  /**
   * When an extent first lost data to a deletion, in log time; {@link Long#MAX_VALUE} if it has
   * not, and 0 if the time is unknown.
   */
  public long sinceMillis(ExtentId id) {
    ExtentRecord extent = ObjectQueries.extent(rows, id);
    if (extent != null && extent.getDeletedMillis() != 0) {
      return extent.getDeletedMillis();
    }
    // Nothing is overwritten in a pack, so its counts show deletions from below level 8 too.
    ExtentRecord counts =
        SmallObjects.isPseudoVolume(volume)
            ? new SpaceIndex(rows, volume).usageOf(id).counts()
            : ExtentRecord.getDefaultInstance();
    return counts.getLiveBytes() == counts.getSizeBytes() ? Long.MAX_VALUE : 0;
  }

  /**
   * Whether an extent has data of a deleted file whose slices have not been removed yet. Its row
   * records the deletion only afterwards.
   */
  public boolean hasUnswept(ExtentId id) {
    return VolumeGarbageCollector.hasPending(rows, volume)
        && new SpaceIndex(rows, volume).slicesIn(id, MAX_SLICES).stream().anyMatch(this::isUnswept);
  }

  private boolean isUnswept(SliceKey key) {
    return key.generation() == 0 && SavedVolumes.isOnlyLeftToSweep(rows, volume, key.content());
  }

  /**
   * The bytes of an extent that the volume's live and saved slices use. The index's counts cannot
   * tell whether that is all of it, because copies share bytes.
   *
   * @return null if the extent has too many slices
   */
  public @Nullable ByteRanges usedRanges(ExtentId id) {
    List<SliceKey> keys = new SpaceIndex(rows, volume).slicesIn(id, MAX_SLICES + 1);
    if (keys.size() > MAX_SLICES) {
      return null;
    }
    List<ByteRanges.Range> used = new ArrayList<>();
    for (SliceKey key : keys) {
      SliceScan.FileSlice found = isUnswept(key) ? null : SliceScan.read(rows, volume, key);
      if (found != null && found.slice().hasExtent()) {
        long offset = found.slice().getExtent().getOffset();
        used.add(new ByteRanges.Range(offset, offset + found.slice().getLength()));
      }
    }
    return ByteRanges.of(used);
  }
}
