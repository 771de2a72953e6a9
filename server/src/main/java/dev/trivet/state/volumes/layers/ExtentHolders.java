package dev.trivet.state.volumes.layers;

import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.Rows;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Records who holds each byte of a volume's extents: one snapshot, several, or a live file. Slices
 * can overlap, so their lengths cannot simply be added.
 *
 * <p>To bound its memory it covers only a window of positions, whose end moves down whenever there
 * are too many ranges. A holder is a snapshot's generation or one of the constants.
 */
final class ExtentHolders {
  static final long NO_HOLDER = 0;
  static final long SEVERAL_SNAPSHOTS = -1;
  private static final long LIVE = -2;

  /** A byte of an extent. */
  record Position(ExtentId extent, long offset) implements Comparable<Position> {
    static final Position FIRST = new Position(new ExtentId(0, 0), 0);

    @Override
    public int compareTo(Position other) {
      int order = extent.compareTo(other.extent);
      return order != 0 ? order : Long.compare(offset, other.offset);
    }
  }

  interface Visitor {
    void accept(long holder, long bytes);
  }

  private final Position start;
  private final int maxRanges;

  /** Each holder applies up to the next position. */
  private final TreeMap<Position, Long> ranges = new TreeMap<>();

  /** The number of slices seen, for each extent of the window that has a saved slice. */
  private final TreeMap<ExtentId, Long> references = new TreeMap<>();

  private @Nullable Position end;

  ExtentHolders(Position start, int maxRanges) {
    this.start = start;
    this.maxRanges = maxRanges;
  }

  /** Where the next window starts; null if this is the last. */
  @Nullable Position end() {
    return end;
  }

  boolean isEmpty() {
    return ranges.isEmpty();
  }

  /** All saved slices must be added before the first live one. */
  void addSaved(Slice slice, long holder) {
    ExtentId extent = ExtentId.of(slice.getExtent().getExtentId());
    if (extent.compareTo(start.extent()) >= 0
        && (end == null || extent.compareTo(end.extent()) <= 0)) {
      add(extent, slice, holder);
    }
  }

  void addLive(Slice slice) {
    ExtentId extent = ExtentId.of(slice.getExtent().getExtentId());
    if (references.containsKey(extent)) {
      add(extent, slice, LIVE);
    }
  }

  /**
   * Visits the ranges that only snapshots hold. It leaves out an extent that has more references
   * than were added: another volume, such as a clone, keeps it on disk.
   */
  void forEachInSnapshots(Rows rows, Visitor visitor) {
    references.forEach((extent, seen) -> {
      ExtentRecord record = ObjectQueries.extent(rows, extent);
      if (record != null && record.getReferences() == seen) {
        visit(extent, visitor);
      }
    });
  }

  private void visit(ExtentId extent, Visitor visitor) {
    long holder = NO_HOLDER;
    long from = 0;
    for (Map.Entry<Position, Long> range :
        ranges.subMap(new Position(extent, 0), new Position(extent, Long.MAX_VALUE)).entrySet()) {
      if (holder != NO_HOLDER && holder != LIVE) {
        visitor.accept(holder, range.getKey().offset() - from);
      }
      holder = range.getValue();
      from = range.getKey().offset();
    }
  }

  private void add(ExtentId extent, Slice slice, long holder) {
    references.merge(extent, 1L, Long::sum);
    long offset = slice.getExtent().getOffset();
    Position from = clamp(new Position(extent, offset));
    Position to = clamp(new Position(extent, offset + slice.getLength()));
    if (from.equals(to)) {
      return;
    }
    splitAt(from);
    splitAt(to);
    ranges
        .subMap(from, to)
        .entrySet()
        .forEach(each -> each.setValue(both(each.getValue(), holder)));
    while (ranges.size() > maxRanges) {
      ranges.remove(ranges.lastKey());
      Position last = ranges.lastKey();
      ranges.put(last, NO_HOLDER);
      references.tailMap(last.extent(), false).clear();
      end = last;
    }
  }

  private Position clamp(Position position) {
    if (position.compareTo(start) < 0) {
      return start;
    }
    return end != null && position.compareTo(end) > 0 ? end : position;
  }

  private void splitAt(Position position) {
    Map.Entry<Position, Long> before = ranges.floorEntry(position);
    ranges.put(position, before == null ? NO_HOLDER : before.getValue());
  }

  private static long both(long first, long second) {
    if (first == NO_HOLDER || first == second) {
      return second;
    }
    if (second == NO_HOLDER) {
      return first;
    }
    return first == LIVE || second == LIVE ? LIVE : SEVERAL_SNAPSHOTS;
  }
}
