package dev.trivet.extents.io;

import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.frames.Frames;
import dev.trivet.peer.frames.FrameBuffer;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Up to 1 MiB of an extent with its block checksums: the content of a data frame. Sockets and the
 * disk all read the same bytes. Immutable, and valid for as long as the memory that it was made
 * from.
 */
public final class Chunk {
  /** The most that is put on the heap at once. G1 would give a larger array regions of its own. */
  public static final int HEAP_BYTES = 256 << 10;

  private final ByteBuffer data;
  private final ByteBuffer trailer;
  private final @Nullable FrameBuffer buffer;

  private Chunk(ByteBuffer data, ByteBuffer trailer, @Nullable FrameBuffer buffer) {
    this.data = data;
    this.trailer = trailer;
    this.buffer = buffer;
  }

  /**
   * Computes the checksums of some bytes, which are not copied.
   *
   * @param buffer the pooled buffer that holds them, if any; no reference is added
   */
  public static Chunk of(long offset, ByteBuffer data, @Nullable FrameBuffer buffer) {
    return new Chunk(data.slice(), ExtentFrames.trailer(offset, List.of(data)), buffer);
  }

  /**
   * Like {@link #of}, for the payload of a data frame.
   *
   * @throws dev.trivet.errors.TrivetException REQUEST_TOO_LARGE, UNREADABLE_REQUEST, or BAD_DIGEST
   *     for a wrong offset or checksum
   */
  public static Chunk parse(long expectedOffset, ByteBuffer payload, @Nullable FrameBuffer buffer) {
    ByteBuffer frame = payload.slice();
    int size = frame.limit();
    int length = size < ExtentFrames.TAIL_BYTES ? 0 : frame.getInt(size - Integer.BYTES);
    if (length <= 0 || size - length != ExtentFrames.trailerBytes(length)) {
      throw ErrorCode.UNREADABLE_REQUEST.exception(
          "a data frame of " + size + " bytes announces " + length + " bytes of data");
    }
    Frames.requireLength(length, ExtentFrames.MAX_DATA_BYTES);
    Chunk chunk = of(expectedOffset, frame.slice(0, length), buffer);
    if (!chunk.trailer.equals(frame.position(length))) {
      throw ErrorCode.BAD_DIGEST.exception(
          "the data frame for offset " + expectedOffset + " has a wrong offset or checksum");
    }
    return chunk;
  }

  public long offset() {
    return trailer.getLong(trailer.limit() - ExtentFrames.TAIL_BYTES);
  }

  public int length() {
    return data.limit();
  }

  /** A new view, whose bytes must not be changed. */
  public ByteBuffer data() {
    return data.duplicate();
  }

  /** What follows the data in a frame. It starts with the block checksums. */
  public ByteBuffer trailer() {
    return trailer.duplicate();
  }

  /** Null if the bytes are not in a pooled buffer. */
  public @Nullable FrameBuffer buffer() {
    return buffer;
  }

  /** Keeps a pooled buffer from being reused until {@link #release}. */
  public void retain() {
    if (buffer != null) {
      buffer.retain();
    }
  }

  public void release() {
    if (buffer != null) {
      buffer.release();
    }
  }

  /** Copies up to {@link #HEAP_BYTES} and their checksums, from a multiple of that size on. */
  public Chunk copyToHeap(int from) {
    int length = Math.min(HEAP_BYTES, length() - from);
    ByteBuffer part = ByteBuffer.allocate(ExtentFrames.trailerBytes(length));
    part.put(
        trailer.slice(
            from / ExtentFrames.BLOCK_BYTES * Integer.BYTES,
            part.capacity() - ExtentFrames.TAIL_BYTES));
    part.putLong(offset() + from).putInt(length).flip();
    return new Chunk(ByteBuffer.allocate(length).put(0, data, from, length), part, null);
  }
}
