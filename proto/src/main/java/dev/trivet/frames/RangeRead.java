package dev.trivet.frames;

import dev.trivet.errors.ErrorCode;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The start of each frame that reads a range of a file.
 *
 * @param accessIndex the log index that the node must have applied before it checks the session
 * @param contentIndex the log index that it must have applied before it looks up the file
 */
public record RangeRead(
    long sessionId, long accessIndex, long contentIndex, long inode, long offset, int length) {
  /** The response is the range's bytes; fewer at the end of the file. */
  public static final int READ_FILE = 4;

  /**
   * The response is a log index that the node's state was not ahead of, and then in file order the
   * {@link ExtentSlice}s that {@link #READ_EXTENTS} can read.
   */
  public static final int READ_MAP = 5;

  /** Followed by {@link ExtentSlice}s that cover the range. The response is their bytes. */
  public static final int READ_EXTENTS = 6;

  /** Has no payload. The response is a {@code HolderMap}. */
  public static final int READ_HOLDERS = 7;

  /** The most that one request reads. */
  public static final int MAX_BYTES = 1 << 20;

  /** In one request or response. */
  public static final int MAX_SLICES = 1024;

  private static final int BYTES = 5 * Long.BYTES + Integer.BYTES;

  public RangeRead {
    if (offset < 0 || length < 0 || offset > Long.MAX_VALUE - length) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "invalid range: " + length + " bytes at " + offset);
    }
  }

  public static RangeRead decode(ByteBuffer in) {
    return new RangeRead(
        in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getInt());
  }

  /** The payload of a request. */
  public ByteBuffer encode(List<ExtentSlice> slices) {
    ByteBuffer out = ByteBuffer.allocate(BYTES + slices.size() * ExtentSlice.BYTES);
    out.putLong(sessionId).putLong(accessIndex).putLong(contentIndex);
    out.putLong(inode).putLong(offset).putInt(length);
    slices.forEach(slice -> slice.encode(out));
    return out.flip();
  }
}
