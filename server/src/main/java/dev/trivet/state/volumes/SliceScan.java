package dev.trivet.state.volumes;

import dev.trivet.proto.files.Slice;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.index.SliceKey;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads all slices of a volume in the order of their files and offsets, a page at a time, so that
 * no view stays open in between. Leaves out reserved ranges and the slices of deleted files. The
 * slices that are saved for snapshots follow the live ones.
 *
 * <p>Confined to one thread.
 */
public final class SliceScan {
  /** Bounds the inline bytes of a page. */
  private static final long MAX_PAGE_BYTES = 2 << 20;

  private final long volume;

  /** Where the next page starts; null at the end. */
  private byte @Nullable [] next;

  private boolean isInSavedRows;

  /**
   * A slice that has an extent or inline bytes.
   *
   * @param content the number under which its file's slices are stored
   * @param generation under which it is saved; 0 for a live slice
   */
  public record FileSlice(long content, Slice slice, long generation) {
    public boolean isSaved() {
      return generation != 0;
    }
  }

  public SliceScan(long volume) {
    this.volume = volume;
    this.next = VolumeRows.number(volume);
  }

  /** Reads one slice; null if it is gone or a scan would leave it out. */
  public static @Nullable FileSlice find(Rows rows, long volume, SliceKey key) {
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
    } else if (VolumeGarbageCollector.isPending(rows, volume, key.content())) {
      return null;
    } else {
      slice = VolumeRows.find(rows, Table.SLICE, row, Slice.parser());
    }
    return slice != null && SliceMap.hasData(slice)
        ? new FileSlice(key.content(), slice, key.generation())
        : null;
  }

  public boolean isAtEnd() {
    return next == null;
  }

  /** Reads up to this many rows. The page may be empty before the end. */
  public List<FileSlice> nextPage(Rows rows, int maxRows) {
    List<FileSlice> page = new ArrayList<>();
    byte[] from = next;
    if (from == null) {
      return page;
    }
    boolean hasDeletedFiles = VolumeQueries.hasSweepBacklog(rows);
    long bytes = 0;
    try (Cursor cursor =
        isInSavedRows
            ? rows.scan(Table.SAVED_ROW, from, CopyOnWriteRows.slicesEnd(volume))
            : rows.scan(Table.SLICE, from, VolumeRows.number(volume + 1))) {
      for (int count = 0; cursor.next(); count++) {
        if (count == maxRows || bytes >= MAX_PAGE_BYTES) {
          next = cursor.key();
          return page;
        }
        byte[] key = cursor.key();
        long content = VolumeRows.second(isInSavedRows ? CopyOnWriteRows.rowKeyOf(key) : key);
        if (!isInSavedRows
            && hasDeletedFiles
            && VolumeGarbageCollector.isPending(rows, volume, content)) {
          continue;
        }
        byte[] row = cursor.value();
        bytes += row.length;
        Slice slice = VolumeRows.parse(Table.SLICE, row, Slice.parser());
        if (slice.hasExtent() || slice.hasInline()) {
          page.add(
              new FileSlice(content, slice, isInSavedRows ? CopyOnWriteRows.generationOf(key) : 0));
        }
      }
    }
    next = isInSavedRows || !hasSavedSlices(rows) ? null : CopyOnWriteRows.slicesStart(volume);
    isInSavedRows = true;
    return page;
  }

  private boolean hasSavedSlices(Rows rows) {
    try (Cursor cursor =
        rows.scan(
            Table.SAVED_ROW,
            CopyOnWriteRows.slicesStart(volume),
            CopyOnWriteRows.slicesEnd(volume))) {
      return cursor.next();
    }
  }
}
