package dev.trivet.api.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.api.port.ClientPort;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import org.jspecify.annotations.Nullable;

/**
 * Splits a streamed body into its consecutive JSON objects. It only finds where each ends, and
 * leaves validation to the parser. Used by one thread at a time.
 */
final class JsonValues {
  private ByteString bytes = ByteString.EMPTY;

  /** How many of {@code bytes} have been scanned. */
  private int scanned;

  /** The bytes before {@code bytes}, which share its memory. */
  private int consumed;

  private int depth;
  private boolean isInString;
  private boolean isEscaped;

  void add(ByteString piece) {
    bytes = bytes.concat(piece);
  }

  /**
   * The next complete object, or null if there is none yet.
   *
   * @throws TrivetException INVALID_ARGUMENT for a value that is not an object or is too large
   */
  @Nullable ByteString next() {
    while (scanned < bytes.size()) {
      byte next = bytes.byteAt(scanned);
      scanned++;
      if (depth == 0 && isBlank(next)) {
        consume();
      } else if (depth == 0 && next != '{') {
        throw malformed("a JSON object should begin where a byte " + (next & 0xff) + " is");
      } else if (isEnd(next)) {
        ByteString value = bytes.substring(0, scanned);
        consume();
        return value;
      }
    }
    if (bytes.size() > ClientPort.MAX_BODY_BYTES) {
      throw malformed("one request has at most " + ClientPort.MAX_BODY_BYTES + " bytes");
    }
    if (consumed > 0) {
      bytes = UnsafeByteOperations.unsafeWrap(bytes.toByteArray());
      consumed = 0;
    }
    return null;
  }

  private void consume() {
    bytes = bytes.substring(scanned);
    consumed = bytes.isEmpty() ? 0 : consumed + scanned;
    scanned = 0;
  }

  /** The heap that the rest of the body takes. */
  int heldBytes() {
    return consumed + bytes.size();
  }

  /**
   * Must be called at the end of the body.
   *
   * @throws TrivetException INVALID_ARGUMENT if an incomplete object is left
   */
  void requireNothingLeft() {
    if (!bytes.isEmpty()) {
      throw malformed("the body ends inside a JSON object");
    }
  }

  private boolean isEnd(byte next) {
    if (isInString) {
      isInString = isEscaped || next != '"';
      isEscaped = !isEscaped && next == '\\';
      return false;
    }
    switch (next) {
      case '"' -> isInString = true;
      case '{', '[' -> depth++;
      case '}', ']' -> depth--;
      default -> {}
    }
    return depth == 0;
  }

  private static boolean isBlank(byte next) {
    return next == ' ' || next == '\n' || next == '\r' || next == '\t';
  }

  private static TrivetException malformed(String why) {
    return ErrorCode.INVALID_ARGUMENT.exception("invalid JSON request: " + why);
  }
}
