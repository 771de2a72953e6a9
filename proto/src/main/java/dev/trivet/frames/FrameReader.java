package dev.trivet.frames;

import dev.trivet.errors.ErrorCode;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Parses frames as their bytes arrive. Unusable after an exception. Not thread-safe. */
public final class FrameReader {
  /** Where the bytes come from. */
  public interface Source {
    /** Returns the number of bytes read: 0 if none have arrived, and -1 at the end. */
    int read(ByteBuffer target) throws IOException;
  }

  private final Source source;
  private final ByteBuffer input;
  private int type;
  private int checksum;

  /** The incomplete payload of a frame that does not fit into {@link #input}. */
  private @Nullable ByteBuffer large;

  /**
   * @param buffer frames that fit into it are returned without a copy
   */
  public FrameReader(Source source, ByteBuffer buffer) {
    this.source = source;
    this.input = buffer.limit(0);
  }

  /**
   * Returns the next payload, which is valid until the next call, or null if it is incomplete.
   *
   * @param buffers returns a buffer with the given number of bytes remaining, or more, for a frame
   *     that does not fit into the reader's own
   * @throws EOFException at the end of the stream
   * @throws dev.trivet.errors.TrivetException REQUEST_TOO_LARGE, or UNREADABLE_REQUEST for a wrong
   *     checksum
   */
  public @Nullable ByteBuffer next(IntFunction<ByteBuffer> buffers) throws IOException {
    do {
      ByteBuffer payload = parse(buffers);
      if (payload != null) {
        if (Frames.checksum(type, payload) != checksum) {
          throw ErrorCode.UNREADABLE_REQUEST.exception("a frame has a wrong checksum");
        }
        return payload;
      }
    } while (fill());
    return null;
  }

  /** The type of the frame that was returned last, from 0 to 255. */
  public int type() {
    return type;
  }

  /** Whether bytes of a further frame have been read. */
  public boolean hasInput() {
    return input.hasRemaining() || large != null;
  }

  private @Nullable ByteBuffer parse(IntFunction<ByteBuffer> buffers) {
    ByteBuffer payload = large;
    if (payload == null) {
      if (input.remaining() < Frames.HEADER_BYTES) {
        return null;
      }
      int at = input.position();
      int length = input.getInt(at);
      Frames.requireLength(Integer.toUnsignedLong(length), Frames.MAX_PAYLOAD_BYTES);
      type = Byte.toUnsignedInt(input.get(at + Integer.BYTES));
      checksum = input.getInt(at + Integer.BYTES + 1);
      int start = at + Frames.HEADER_BYTES;
      if (start + length <= input.limit()) {
        return input.position(start + length).slice(start, length);
      }
      if (Frames.HEADER_BYTES + length <= input.capacity()) {
        return null;
      }
      input.position(start);
      payload = buffers.apply(length).slice().limit(length);
      large = payload;
    }
    Frames.move(input, payload);
    if (payload.hasRemaining()) {
      return null;
    }
    large = null;
    return payload.flip();
  }

  private boolean fill() throws IOException {
    int count;
    if (large != null && large.isDirect()) {
      count = source.read(large);
    } else {
      count = source.read(input.compact());
      input.flip();
    }
    if (count < 0) {
      throw new EOFException("the connection was closed");
    }
    return count > 0;
  }
}
