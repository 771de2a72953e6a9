package dev.trivet.state.volumes.index;

import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.Batch;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/**
 * How much of an extent one volume uses. The owner's counts are in the extent's own row, which a
 * write nearly always changes anyway. Other volumes, such as clones, have a row in the index.
 *
 * @param counts the row. Its live bytes may exceed its size, because slices can share bytes
 */
public record ExtentUsage(long volume, ExtentId id, ExtentRecord counts, boolean isOwner) {
  /** The rank of small extents. The lower ones are sixteenths of an extent that are live. */
  static final int SMALL_RANK = 8;

  static final int NO_RANK = -1;

  static ExtentUsage of(Rows rows, long volume, ExtentId id) {
    ExtentRecord extent = ObjectQueries.extent(rows, id);
    if (extent != null && extent.getVolumeId() == volume) {
      return new ExtentUsage(volume, id, extent, true);
    }
    byte[] row = rows.get(Table.SPACE_INDEX, IndexKeys.usage(volume, id));
    ExtentRecord counts =
        row != null
            ? ExtentReferences.decode(row)
            : ExtentRecord.newBuilder()
                .setSizeBytes(extent == null ? 0 : extent.getSizeBytes())
                .build();
    return new ExtentUsage(volume, id, counts, false);
  }

  public long deadBytes() {
    return Math.max(0, counts.getSizeBytes() - counts.getLiveBytes());
  }

  ExtentUsage plus(long slices, long liveBytes, long savedBytes) {
    ExtentRecord.Builder changed =
        counts.toBuilder()
            .setSlices(counts.getSlices() + slices)
            .setLiveBytes(counts.getLiveBytes() + liveBytes)
            .setSavedBytes(counts.getSavedBytes() + savedBytes);
    return new ExtentUsage(volume, id, changed.build(), isOwner);
  }

  void store(Batch rows) {
    if (isOwner) {
      rows.put(Table.EXTENT, id.toBytes(), counts.toByteArray());
    } else if (counts.getSlices() == 0) {
      rows.delete(Table.SPACE_INDEX, IndexKeys.usage(volume, id));
    } else {
      rows.put(Table.SPACE_INDEX, IndexKeys.usage(volume, id), counts.toByteArray());
    }
  }

  /** The order in which extents are emptied. It is coarse, so that few writes change it. */
  int rank() {
    long live = counts.getLiveBytes();
    long size = counts.getSizeBytes();
    // Slices that share bytes would each get a copy of their own.
    if (live <= 0 || live > size) {
      return NO_RANK;
    }
    if (deadBytes() > live) {
      return (int) (2 * SMALL_RANK * live / size);
    }
    return size < SpaceIndex.SMALL_EXTENT_BYTES
            && counts.getSlices() <= SpaceIndex.SMALL_EXTENT_SLICES
        ? SMALL_RANK
        : NO_RANK;
  }

  /** Null if the extent is not worth emptying. */
  byte @Nullable [] candidateKey() {
    int rank = rank();
    return rank == NO_RANK ? null : IndexKeys.candidate(volume, rank, id);
  }

  /** The extent's share of the volume's totals. */
  SpaceTotals totals() {
    if (counts.getSlices() == 0) {
      return SpaceTotals.ZERO;
    }
    // A saved slice often overlaps what is left of it in the file.
    long notInFiles =
        Math.max(0, counts.getSizeBytes() - (counts.getLiveBytes() - counts.getSavedBytes()));
    return new SpaceTotals(
        counts.getLiveBytes(),
        deadBytes(),
        Math.min(notInFiles, counts.getSavedBytes()),
        0,
        rank() == SMALL_RANK ? 1 : 0);
  }
}
