package dev.trivet.ratis;

/** Where an open segment has its sync mark. The file is sparse between its entries and the mark. */
public final class SegmentLayout {
  /** Twice as far as the entries of a segment and their preallocation can reach. */
  public static final long MARK_POSITION = 32 << 20;

  public static final int MARK_BYTES = 20;

  private SegmentLayout() {}

  public static boolean hasMark(long fileBytes) {
    return fileBytes == MARK_POSITION + MARK_BYTES;
  }
}
