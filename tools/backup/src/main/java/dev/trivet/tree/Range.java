package dev.trivet.tree;

import java.util.List;

/** A range of a file's bytes. */
public record Range(long offset, long length) {
  /** GNU tar needs every range of a sparse file, except the last, to be whole blocks. */
  public static final int BLOCK_BYTES = 512;

  /** Further holes of a file count as data, which bounds the list and keeps it importable. */
  static final int MAX_RANGES = 200_000;

  public long end() {
    return offset + length;
  }

  /** Appends a range of a file of this size, widened to whole blocks. */
  public static void append(List<Range> ranges, long start, long end, long size) {
    long from = start - start % BLOCK_BYTES;
    long to = Math.min(size, Math.ceilDiv(end, BLOCK_BYTES) * BLOCK_BYTES);
    if (!ranges.isEmpty() && (ranges.getLast().end() >= from || ranges.size() == MAX_RANGES)) {
      from = ranges.removeLast().offset();
    }
    if (from < to) {
      ranges.add(new Range(from, to - from));
    }
  }
}
