package dev.trivet.state.volumes;

import dev.trivet.proto.files.Slice;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.index.SliceKey;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/** Reads the slices that the space index names. */
public final class SliceScan {
  /**
   * A slice that has an extent or inline bytes.
   *
   * @param content the number under which its file's slices are stored
   * @param generation under which it is saved; 0 for a live slice
   */
  public record FileSlice(long content, Slice slice, long generation) {}

  private SliceScan() {}

  /** Reads one slice; null if it is gone, is a reserved range, or belongs to a deleted file. */
  public static @Nullable FileSlice find(Rows rows, long volume, SliceKey key) {
    return key.generation() == 0 && VolumeGarbageCollector.isPending(rows, volume, key.content())
        ? null
        : read(rows, volume, key);
  }

  /** Like {@link #find}, but it also reads the slices of deleted files. */
  static @Nullable FileSlice read(Rows rows, long volume, SliceKey key) {
    byte[] row = VolumeRows.slice(volume, key.content(), key.offset());
    Slice slice;
    if (SmallObjects.isPseudoVolume(volume)) {
      slice = new SmallObjects(volume).findMovable(rows, key.content());
    } else if (key.generation() != 0) {
      slice =
          VolumeRows.find(
              rows,
              Table.SAVED_ROW,
              CopyOnWriteRows.sliceKey(row, key.generation()),
              Slice.parser());
    } else {
      slice = VolumeRows.find(rows, Table.SLICE, row, Slice.parser());
    }
    return slice != null && SliceMap.hasData(slice)
        ? new FileSlice(key.content(), slice, key.generation())
        : null;
  }
}
