package dev.trivet.frames;

import dev.trivet.proto.files.Slice;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A range of a file, and its place in the extent with this 128-bit id. */
public record ExtentSlice(long offset, int length, long idHigh, long idLow, int extentOffset) {
  public static final int BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

  /** Requires a slice with an extent. Extents have at most 1 GiB. */
  public static ExtentSlice of(Slice slice) {
    ByteBuffer id = slice.getExtent().getExtentId().asReadOnlyByteBuffer();
    return new ExtentSlice(
        slice.getOffset(),
        Math.toIntExact(slice.getLength()),
        id.getLong(),
        id.getLong(),
        Math.toIntExact(slice.getExtent().getOffset()));
  }

  /** Reads slices up to the buffer's limit. */
  public static List<ExtentSlice> decodeAll(ByteBuffer in) {
    Frames.requireLength(in.remaining(), RangeRead.MAX_SLICES * BYTES);
    List<ExtentSlice> slices = new ArrayList<>(in.remaining() / BYTES);
    while (in.hasRemaining()) {
      slices.add(
          new ExtentSlice(in.getLong(), in.getInt(), in.getLong(), in.getLong(), in.getInt()));
    }
    return slices;
  }

  public void encode(ByteBuffer out) {
    out.putLong(offset).putInt(length).putLong(idHigh).putLong(idLow).putInt(extentOffset);
  }

  /** Of its extent. */
  public int partition() {
    return (int) (idHigh >>> 56);
  }

  public long end() {
    return offset + length;
  }

  /** The part within a range of the file, which must overlap this slice. */
  public ExtentSlice clip(long from, long to) {
    long start = Math.max(from, offset);
    return new ExtentSlice(
        start,
        (int) (Math.min(to, end()) - start),
        idHigh,
        idLow,
        extentOffset + (int) (start - offset));
  }
}
