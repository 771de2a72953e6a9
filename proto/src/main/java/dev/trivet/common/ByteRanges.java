package dev.trivet.common;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A set of byte positions, as sorted ranges that neither overlap nor touch. Immutable. */
public final class ByteRanges {
  public static final ByteRanges NONE = of(List.of());

  /** The bytes from {@code offset} up to but excluding {@code end}. */
  public record Range(long offset, long end) {
    public long length() {
      return end - offset;
    }
  }

  private final long[] offsets;
  private final long[] ends;

  /** The length of all earlier ranges, for each range and for the end. */
  private final long[] before;

  private ByteRanges(List<Range> sorted) {
    offsets = sorted.stream().mapToLong(Range::offset).toArray();
    ends = sorted.stream().mapToLong(Range::end).toArray();
    before = new long[sorted.size() + 1];
    for (int i = 0; i < sorted.size(); i++) {
      before[i + 1] = before[i] + sorted.get(i).length();
    }
  }

  /** The union of ranges in any order. */
  public static ByteRanges of(List<Range> ranges) {
    List<Range> merged = new ArrayList<>();
    for (Range next : ranges.stream().sorted(Comparator.comparingLong(Range::offset)).toList()) {
      if (!merged.isEmpty() && next.offset() <= merged.getLast().end()) {
        Range last = merged.removeLast();
        merged.add(new Range(last.offset(), Math.max(last.end(), next.end())));
      } else if (next.end() > next.offset()) {
        merged.add(next);
      }
    }
    return new ByteRanges(merged);
  }

  /** The first {@code length} bytes. */
  public static ByteRanges upTo(long length) {
    return of(List.of(new Range(0, length)));
  }

  /** The inverse of {@link #bounds}. An offset without an end is ignored. */
  public static ByteRanges ofBounds(List<Long> bounds) {
    return of(
        IntStream.range(0, bounds.size() / 2)
            .mapToObj(i -> new Range(bounds.get(2 * i), bounds.get(2 * i + 1)))
            .toList());
  }

  /** The offset and the end of each range in turn. */
  public List<Long> bounds() {
    return ranges().stream().flatMap(range -> Stream.of(range.offset(), range.end())).toList();
  }

  public List<Range> ranges() {
    return IntStream.range(0, count()).mapToObj(i -> new Range(offsets[i], ends[i])).toList();
  }

  /** The number of ranges. */
  public int count() {
    return offsets.length;
  }

  /** The number of bytes. */
  public long length() {
    return before[count()];
  }

  public boolean covers(long offset, long length) {
    int at = lastFrom(offset);
    return at >= 0 && offset + length <= ends[at];
  }

  public boolean overlaps(long offset, long length) {
    int at = lastFrom(offset + length - 1);
    return length > 0 && at >= 0 && offset < ends[at];
  }

  /** Where a byte of the set is once the ranges are concatenated. */
  public long positionOf(long offset) {
    int at = lastFrom(offset);
    return before[at] + offset - offsets[at];
  }

  /** The ranges that make up a part of the concatenation. */
  public List<Range> at(long position, long length) {
    List<Range> parts = new ArrayList<>();
    for (int i = 0; i < count(); i++) {
      long from = Math.max(position, before[i]) - before[i];
      long to = Math.min(position + length, before[i + 1]) - before[i];
      if (from < to) {
        parts.add(new Range(offsets[i] + from, offsets[i] + to));
      }
    }
    return parts;
  }

  public ByteRanges without(ByteRanges other) {
    List<Range> left = new ArrayList<>();
    for (Range range : ranges()) {
      long from = range.offset();
      for (int i = Math.max(0, other.lastFrom(from));
          i < other.count() && other.offsets[i] < range.end();
          i++) {
        if (other.offsets[i] > from) {
          left.add(new Range(from, other.offsets[i]));
        }
        from = Math.max(from, other.ends[i]);
      }
      left.add(new Range(from, range.end()));
    }
    return of(left);
  }

  /** The index of the last range that starts at or before an offset; -1 if there is none. */
  private int lastFrom(long offset) {
    int found = Arrays.binarySearch(offsets, offset);
    return found >= 0 ? found : -found - 2;
  }
}
