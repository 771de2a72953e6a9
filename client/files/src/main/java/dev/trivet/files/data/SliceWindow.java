package dev.trivet.files.data;

import dev.trivet.frames.ExtentSlice;
import dev.trivet.frames.RangeRead;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The known slices in an aligned range of a file. A gap means "unknown", never a hole, so it is
 * always safe to forget a slice. Not thread-safe.
 */
final class SliceWindow {
  static final int BYTES = 4 << 20;

  /** In file order, without overlaps. */
  private final ArrayList<ExtentSlice> slices;

  SliceWindow(List<ExtentSlice> slices) {
    this.slices = new ArrayList<>(slices);
  }

  static long startOf(long offset) {
    return offset - offset % BYTES;
  }

  int size() {
    return slices.size();
  }

  /** The slices that cover a range exactly; none if any byte of it is unknown. */
  List<ExtentSlice> find(long from, long to) {
    List<ExtentSlice> found = new ArrayList<>(2);
    long at = from;
    for (int i = firstEndingAfter(from); at < to; i++) {
      if (i == slices.size() || slices.get(i).offset() > at) {
        return List.of();
      }
      found.add(slices.get(i).clip(from, to));
      at = slices.get(i).end();
    }
    return List.copyOf(found);
  }

  /** Forgets a non-empty range, and then adds the slice for it if there is one. */
  void replace(long from, long to, @Nullable ExtentSlice replacement) {
    int first = firstEndingAfter(from);
    int end = first;
    while (end < slices.size() && slices.get(end).offset() < to) {
      end++;
    }
    List<ExtentSlice> old = slices.subList(first, end);
    List<ExtentSlice> now = new ArrayList<>(3);
    if (!old.isEmpty() && old.getFirst().offset() < from) {
      now.add(old.getFirst().clip(0, from));
    }
    if (replacement != null) {
      now.add(replacement);
    }
    if (!old.isEmpty() && old.getLast().end() > to) {
      now.add(old.getLast().clip(to, Long.MAX_VALUE));
    }
    int before = slices.size();
    old.clear();
    old.addAll(now);
    if (slices.size() > RangeRead.MAX_SLICES) {
      slices.clear();
    }
    if (slices.size() < before) {
      slices.trimToSize();
    }
  }

  private int firstEndingAfter(long offset) {
    int low = 0;
    int high = slices.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (slices.get(middle).end() <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
