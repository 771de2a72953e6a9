package dev.trivet.extents;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.ByteArrays;
import dev.trivet.proto.peer.ExtentFrame;
import java.util.zip.CRC32C;

/** Pieces of payload between nodes, each with its own checksum. */
final class Frames {
  /** The maximum size of a frame. */
  static final int MAX_BYTES = ExtentWriter.MAX_APPEND_BYTES;

  private Frames() {}

  static ExtentFrame.Builder frame(long offset, ByteString data) {
    return ExtentFrame.newBuilder().setOffset(offset).setData(data).setCrc32C(crc(data));
  }

  /**
   * The frame's bytes, after verifying their offset and checksum.
   *
   * @throws dev.trivet.errors.TrivetException {@code BAD_DIGEST} if either is wrong
   */
  static ByteString bytes(ExtentFrame frame, long expectedOffset) {
    if (frame.getOffset() != expectedOffset) {
      throw ErrorCode.BAD_DIGEST.exception(
          "a frame for offset " + frame.getOffset() + " came where " + expectedOffset + " is next");
    }
    if (frame.getCrc32C() != crc(frame.getData())) {
      throw ErrorCode.BAD_DIGEST.exception(
          "the frame at offset " + expectedOffset + " does not have its checksum");
    }
    return frame.getData();
  }

  private static int crc(ByteString data) {
    CRC32C crc = new CRC32C();
    ByteArrays.forEach(data, crc::update);
    return (int) crc.getValue();
  }
}
