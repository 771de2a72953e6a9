package dev.trivet.frames;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The protocol of a framed connection.
 *
 * <ol>
 *   <li>The client sends {@link #PREFACE}, and the node responds with {@link #GREETING}.
 *   <li>The client sends a {@link #HELLO} frame, and waits for the response.
 *   <li>The client sends requests. Each gets one {@link #OK} or {@link #ERROR} frame, in order.
 * </ol>
 *
 * <p>A frame is the payload's length (4 bytes, big-endian), a type (1 byte), the CRC32C of the type
 * and the payload (4 bytes), and the payload.
 */
public final class Frames {
  /** A valid HTTP request, so that a proxy responds at once. */
  public static final String PREFACE =
      "GET /trivet/frames/1 HTTP/1.1\r\nHost: trivet\r\nConnection: close\r\n\r\n";

  public static final String GREETING = "TRIVET1\n";

  public static final int HEADER_BYTES = 9;
  public static final int MAX_PAYLOAD_BYTES = (1 << 20) + (64 << 10);
  public static final int MAX_HELLO_BYTES = 8 << 10;

  public static final int OK = 0;

  /** The name of an {@link ErrorCode}, a space and a message. */
  public static final int ERROR = 1;

  /** Carries a token, or nothing. The response is the member's "name@incarnation". */
  public static final int HELLO = 2;

  /** Has an empty response. */
  public static final int PING = 3;

  /** Carries a {@code JournalAppend}. The empty response says that it is on the disk. */
  public static final int JOURNAL_APPEND = 16;

  private static final int MAX_ERROR_CHARS = 2000;

  private Frames() {}

  /**
   * The header for the remaining bytes of a payload's parts.
   *
   * @throws TrivetException REQUEST_TOO_LARGE
   */
  public static ByteBuffer header(int type, ByteBuffer... parts) {
    long length = 0;
    for (ByteBuffer part : parts) {
      length += part.remaining();
    }
    requireLength(length, MAX_PAYLOAD_BYTES);
    return ByteBuffer.allocate(HEADER_BYTES)
        .putInt((int) length)
        .put((byte) type)
        .putInt(checksum(type, parts))
        .flip();
  }

  /** Throws REQUEST_TOO_LARGE if a payload's length is above a limit. */
  public static void requireLength(long length, int limit) {
    if (length > limit) {
      throw ErrorCode.REQUEST_TOO_LARGE.exception(
          "a frame has " + length + " bytes; the limit is " + limit);
    }
  }

  static int checksum(int type, ByteBuffer... parts) {
    CRC32C crc = new CRC32C();
    crc.update(type);
    for (ByteBuffer part : parts) {
      crc.update(part.duplicate());
    }
    return (int) crc.getValue();
  }

  /** The payload of an {@link #ERROR} frame. */
  public static ByteBuffer encodeError(TrivetException error) {
    String text = error.code().name() + " " + error.getMessage();
    return UTF_8.encode(text.substring(0, Math.min(text.length(), MAX_ERROR_CHARS)));
  }

  /** Reads the payload of an {@link #ERROR} frame. A code of a later release becomes INTERNAL. */
  public static TrivetException decodeError(ByteBuffer payload) {
    String text = UTF_8.decode(payload).toString();
    int space = text.indexOf(' ');
    try {
      return ErrorCode.valueOf(text.substring(0, Math.max(0, space)))
          .exception(text.substring(space + 1));
    } catch (IllegalArgumentException e) {
      return ErrorCode.INTERNAL.exception(text, e);
    }
  }

  /** Moves as many bytes as fit, and returns their number. */
  public static int move(ByteBuffer source, ByteBuffer target) {
    int length = Math.min(source.remaining(), target.remaining());
    target.put(target.position(), source, source.position(), length);
    target.position(target.position() + length);
    source.position(source.position() + length);
    return length;
  }
}
