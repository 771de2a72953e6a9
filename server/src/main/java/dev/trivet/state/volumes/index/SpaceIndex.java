package dev.trivet.state.volumes.index;

import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Queries of one volume's part of the index. The constants are part of the stored format. */
public record SpaceIndex(Rows rows, long volume) {
  /** A blob, or a file's first slice, stays inline below this size. */
  public static final long SMALL_FILE_BYTES = SmallObjects.MIN_PACKED_BYTES;

  /** Extents below this size are worth merging. */
  public static final long SMALL_EXTENT_BYTES = 256 << 10;

  /** What a row costs beyond its inline bytes, so that many tiny appends count too. */
  public static final int INLINE_ROW_BYTES = 64;

  /** A small extent with more slices cannot get much larger, because a move has few of them. */
  static final int SMALL_EXTENT_SLICES = 64;

  private static final SliceKey FIRST = new SliceKey(0, 0, 0);
  private static final SliceKey END = new SliceKey(-1, -1, -1);

  /** Whether the index exists and covers all rows. */
  public static boolean isComplete(Rows rows) {
    return FeatureLevel.in(rows) >= FeatureLevel.LARGE_DATA && IndexBackfill.position(rows) == null;
  }

  /**
   * Visits the extents that are less than half live, emptiest first, while the visitor returns
   * true.
   */
  public void visitSparse(Predicate<ExtentUsage> visitor) {
    visitRanks(0, ExtentUsage.SMALL_RANK, visitor);
  }

  /** Whether any extent is less than half live. */
  public boolean hasSparse() {
    try (Cursor cursor = ranks(0, ExtentUsage.SMALL_RANK)) {
      return cursor.next();
    }
  }

  /** Visits the other extents that are worth merging, while the visitor returns true. */
  public void visitSmall(Predicate<ExtentUsage> visitor) {
    visitRanks(ExtentUsage.SMALL_RANK, ExtentUsage.SMALL_RANK + 1, visitor);
  }

  /** The first slices in an extent. */
  public List<SliceKey> slicesIn(ExtentId extent, int limit) {
    return slices(
        IndexKeys.inExtent(volume, extent, FIRST), IndexKeys.inExtent(volume, extent, END), limit);
  }

  /** The first extent after this one with a slice of this volume; null if there is none. */
  public @Nullable ExtentId extentAfter(@Nullable ExtentId last) {
    byte[] from =
        last == null
            ? IndexKeys.inExtent(volume, new ExtentId(0, 0), FIRST)
            : IndexKeys.inExtent(volume, last, END);
    byte[] to = IndexKeys.inExtent(volume, new ExtentId(-1, -1), END);
    try (Cursor cursor = rows.scan(Table.SPACE_INDEX, from, to)) {
      return cursor.next() ? IndexKeys.extentOfSlice(cursor.key()) : null;
    }
  }

  public ExtentUsage usageOf(ExtentId extent) {
    return ExtentUsage.of(rows, volume, extent);
  }

  /** The first inline slices that are worth moving. */
  public List<SliceKey> inlineSlices(int limit) {
    return slices(IndexKeys.inline(volume, FIRST), IndexKeys.inline(volume, END), limit);
  }

  private List<SliceKey> slices(byte[] from, byte[] to, int limit) {
    List<SliceKey> found = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.SPACE_INDEX, from, to)) {
      while (found.size() < limit && cursor.next()) {
        found.add(SliceKey.atEndOf(cursor.key()));
      }
    }
    return found;
  }

  private void visitRanks(int from, int to, Predicate<ExtentUsage> visitor) {
    try (Cursor cursor = ranks(from, to)) {
      while (cursor.next()) {
        if (!visitor.test(ExtentUsage.of(rows, volume, IndexKeys.extentAtEndOf(cursor.key())))) {
          return;
        }
      }
    }
  }

  private Cursor ranks(int from, int to) {
    ExtentId first = new ExtentId(0, 0);
    return rows.scan(
        Table.SPACE_INDEX,
        IndexKeys.candidate(volume, from, first),
        IndexKeys.candidate(volume, to, first));
  }
}
