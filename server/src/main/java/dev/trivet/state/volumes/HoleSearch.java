package dev.trivet.state.volumes;

import dev.trivet.proto.files.Slice;
import dev.trivet.store.Rows;
import java.util.List;

/**
 * Finds the next data or hole of a file, for lseek(2). A range that is only reserved is a hole, as
 * on ext4.
 */
public final class HoleSearch {
  private static final int SLICES_AT_ONCE = 32;
  private static final int MAX_PAGES = 64;

  /**
   * Where a search ended.
   *
   * @param offset of the byte that was found, or the file's size if there is none
   * @param isUnfinished the search reached its limit of slices and must be repeated from the offset
   */
  public record Result(long offset, boolean isUnfinished) {}

  private HoleSearch() {}

  /** Fails as {@link VolumeQueries#slices} does. */
  public static Result find(Rows rows, long volume, long inode, long from, boolean wantsHole) {
    long size = VolumeQueries.attributes(rows, volume, inode).getSizeBytes();
    long at = Math.min(from, size);
    for (int i = 0; i < MAX_PAGES; i++) {
      List<Slice> page = VolumeQueries.slices(rows, volume, inode, at, size - at, SLICES_AT_ONCE);
      for (Slice slice : page) {
        if (wantsHole && (slice.getOffset() > at || !SliceMap.hasData(slice))) {
          return new Result(at, false);
        }
        if (!wantsHole && SliceMap.hasData(slice)) {
          return new Result(slice.getOffset(), false);
        }
        at = SliceMap.end(slice);
      }
      if (page.size() < SLICES_AT_ONCE) {
        return new Result(wantsHole ? at : size, false);
      }
    }
    return new Result(at, true);
  }
}
