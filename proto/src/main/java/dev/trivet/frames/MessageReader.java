package dev.trivet.frames;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Joins the {@link SessionFrames} of one connection into messages. Not thread-safe. */
public final class MessageReader {
  /** A complete message, with the type of its last frame. */
  public record Message(int type, long number, ByteString body) {}

  private ByteString parts = ByteString.EMPTY;
  private long partsNumber;

  /**
   * Returns the message that a frame completes; null for a part.
   *
   * @throws dev.trivet.errors.TrivetException UNREADABLE_REQUEST or REQUEST_TOO_LARGE, after which
   *     the connection is unusable
   */
  public @Nullable Message add(int type, ByteBuffer payload) {
    int bytes = payload.remaining() - Long.BYTES;
    if (bytes < 0 || (type == SessionFrames.PART && bytes != SessionFrames.PART_BYTES)) {
      throw ErrorCode.UNREADABLE_REQUEST.exception("a frame has the wrong length");
    }
    long number = payload.getLong();
    if (!parts.isEmpty() && number != partsNumber) {
      throw ErrorCode.UNREADABLE_REQUEST.exception("the frames of two messages are mixed");
    }
    Frames.requireLength((long) parts.size() + bytes, SessionFrames.MAX_MESSAGE_BYTES);
    ByteString body = parts.concat(ByteString.copyFrom(payload));
    boolean isComplete = type != SessionFrames.PART;
    parts = isComplete ? ByteString.EMPTY : body;
    partsNumber = number;
    return isComplete ? new Message(type, number, body) : null;
  }

  /** The size of the message that is not complete yet. */
  public int pendingBytes() {
    return parts.size();
  }
}
