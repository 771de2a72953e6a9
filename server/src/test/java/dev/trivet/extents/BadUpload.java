package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.frames.Frames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** The ways to spoil an upload of {@link #SIZE} bytes, which both ports must reject. */
public enum BadUpload {
  OVERSIZED_FRAME(ErrorCode.REQUEST_TOO_LARGE),
  OVERSIZED_DATA(ErrorCode.REQUEST_TOO_LARGE),
  DAMAGED_FRAME(ErrorCode.UNREADABLE_REQUEST),
  TRUNCATED_TRAILER(ErrorCode.UNREADABLE_REQUEST),
  EMPTY_FRAME(ErrorCode.UNREADABLE_REQUEST),
  WRONG_BLOCK_CHECKSUM(ErrorCode.BAD_DIGEST),
  WRONG_OFFSET(ErrorCode.BAD_DIGEST),
  TRUNCATED_STREAM(ErrorCode.UNREACHABLE);

  public static final int HALF = 1 << 20;
  public static final int SIZE = 2 * HALF;

  private final ErrorCode error;

  BadUpload(ErrorCode error) {
    this.error = error;
  }

  /**
   * Continues an upload that has begun: an intact half, a bad one, and then an intact one with the
   * end.
   */
  public void assertRejected(RawFrames connection, byte[] end) throws IOException {
    assertThat(connection.call(ExtentFrames.DATA, RawFrames.data(0, HALF))).isNull();
    connection.write(secondHalf());
    if (this == TRUNCATED_STREAM) {
      connection.shutdownOutput();
    }
    assertThat(connection.response()).as("%s", this).isEqualTo(error);
    assertThat(connection.call(ExtentFrames.DATA, RawFrames.data(HALF, HALF))).isNotNull();
    assertThat(connection.call(ExtentFrames.END, end)).isNotNull();
  }

  private byte[] secondHalf() {
    byte[] intact = RawFrames.data(HALF, HALF);
    return switch (this) {
      case OVERSIZED_FRAME ->
          ByteBuffer.allocate(Frames.HEADER_BYTES)
              .putInt(Frames.MAX_PAYLOAD_BYTES + 1)
              .put((byte) ExtentFrames.DATA)
              .array();
      case OVERSIZED_DATA -> frame(RawFrames.data(HALF, HALF + 1));
      case DAMAGED_FRAME -> flip(frame(intact));
      case TRUNCATED_TRAILER -> frame(Arrays.copyOf(intact, intact.length - 1));
      case EMPTY_FRAME -> frame(new byte[0]);
      case WRONG_BLOCK_CHECKSUM -> frame(flip(intact));
      case WRONG_OFFSET -> frame(RawFrames.data(0, HALF));
      case TRUNCATED_STREAM -> Arrays.copyOf(frame(intact), HALF);
    };
  }

  private static byte[] frame(byte[] payload) {
    return RawFrames.frame(ExtentFrames.DATA, payload);
  }

  private static byte[] flip(byte[] bytes) {
    bytes[HALF / 2] ^= 1;
    return bytes;
  }
}
