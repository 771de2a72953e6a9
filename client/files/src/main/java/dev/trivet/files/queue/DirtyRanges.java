package dev.trivet.files.queue;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Bytes of a file that were written and are not stored yet, as disjoint pieces by their offset.
 *
 * <p>A piece grows in place when a write continues at its end, and is overwritten in place. Not
 * thread-safe, except that the result of {@link #within} may be read during writes. Each byte then
 * has either its old or its new value.
 */
public final class DirtyRanges {
  /**
   * The longest piece. From half a region on, which is 512 KiB in a small heap, the collector gives
   * an array whole regions of its own.
   */
  private static final int PIECE_BYTES = 256 * 1024;

  /** The approximate memory overhead of a piece. */
  private static final int OVERHEAD_BYTES = 128;

  private static final class Piece {
    private byte[] bytes;
    private int length;

    private Piece(int capacity) {
      bytes = new byte[capacity];
    }
  }

  private final TreeMap<Long, Piece> pieces = new TreeMap<>();
  private long heldBytes;
  private long writtenBytes;

  /** Takes over what remains in the buffer. */
  public void write(long offset, ByteBuffer data) {
    long at = offset;
    while (data.hasRemaining()) {
      Map.Entry<Long, Piece> floor = pieces.floorEntry(at);
      int count;
      if (floor != null && at < floor.getKey() + floor.getValue().length) {
        int inside = (int) (at - floor.getKey());
        count = Math.min(data.remaining(), floor.getValue().length - inside);
        data.get(floor.getValue().bytes, inside, count);
      } else {
        count = append(floor, at, data);
      }
      at += count;
    }
  }

  /** Fills the gap at {@code at}, or a part of it. */
  private int append(Map.@Nullable Entry<Long, Piece> floor, long at, ByteBuffer data) {
    Long next = pieces.higherKey(at);
    int gap = next == null ? data.remaining() : (int) Math.min(data.remaining(), next - at);
    Piece piece;
    int count;
    if (floor != null
        && floor.getKey() + floor.getValue().length == at
        && floor.getValue().length < PIECE_BYTES) {
      piece = floor.getValue();
      count = Math.min(gap, PIECE_BYTES - piece.length);
      grow(piece, piece.length + count);
    } else {
      count = Math.min(gap, PIECE_BYTES);
      piece = new Piece(count);
      pieces.put(at, piece);
      heldBytes += count + OVERHEAD_BYTES;
    }
    data.get(piece.bytes, piece.length, count);
    piece.length += count;
    writtenBytes += count;
    return count;
  }

  private void grow(Piece piece, int needed) {
    int capacity = piece.bytes.length;
    if (needed > capacity) {
      int larger = Math.min(PIECE_BYTES, Math.max(needed, 2 * capacity));
      piece.bytes = Arrays.copyOf(piece.bytes, larger);
      heldBytes += larger - capacity;
    }
  }

  /** The buffered parts of a range of the file, in order. Nothing is copied. */
  public List<FileRange> within(long offset, long length) {
    List<FileRange> found = new ArrayList<>();
    long end = offset + length;
    Long first = pieces.floorKey(offset);
    for (Map.Entry<Long, Piece> entry :
        pieces.tailMap(first == null ? offset : first, true).entrySet()) {
      long start = entry.getKey();
      if (start >= end) {
        break;
      }
      long from = Math.max(start, offset);
      long to = Math.min(start + entry.getValue().length, end);
      if (from < to) {
        found.add(
            new FileRange(
                from,
                ByteBuffer.wrap(entry.getValue().bytes, (int) (from - start), (int) (to - from))
                    .slice()));
      }
    }
    return found;
  }

  /** All that is here, in order. */
  public List<FileRange> all() {
    return within(0, Long.MAX_VALUE);
  }

  /** Where the last byte ends; 0 when there is none. */
  public long end() {
    Map.Entry<Long, Piece> last = pieces.lastEntry();
    return last == null ? 0 : last.getKey() + last.getValue().length;
  }

  public boolean isEmpty() {
    return pieces.isEmpty();
  }

  /** How many bytes of the file are here. */
  public long writtenBytes() {
    return writtenBytes;
  }

  public int pieceCount() {
    return pieces.size();
  }

  /** Memory that this takes, about. */
  public long heldBytes() {
    return heldBytes;
  }
}
