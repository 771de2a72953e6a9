package dev.trivet.client.internal.frames;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.proto.api.WriteExtentResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Sends an extent as {@link ExtentFrames}. Confined to one thread. */
final class FramedUpload {
  /**
   * After this long without a response, a new connection shows whether the node is slow or gone.
   */
  private static final long PROBE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final long sessionId;
  private final List<ByteBuffer> content;
  private final Queue<ByteBuffer> unsent = new ArrayDeque<>();
  private final long sizeBytes;
  private final long deadlineNanos;

  FramedUpload(long sessionId, List<ByteBuffer> content, Duration timeout) {

    this.sessionId = sessionId;
    this.sizeBytes = content.stream().mapToLong(ByteBuffer::remaining).sum();
    this.deadlineNanos = System.nanoTime() + timeout.toNanos();
    this.content = content;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /** May be repeated on another connection, within the same timeout. */
  WriteExtentResponse send(FrameConnection connection) {
    unsent.clear();
    content.forEach(part -> unsent.add(part.duplicate()));
    connection.sendUncopied(
        ExtentFrames.BEGIN,
        ByteBuffer.allocate(2 * Long.BYTES).putLong(sessionId).putLong(sizeBytes).flip());
    awaitResponses(connection, 0);
    for (long offset = 0; offset < sizeBytes; offset += ExtentFrames.MAX_DATA_BYTES) {
      connection.sendUncopied(ExtentFrames.DATA, nextFrame(offset));
      awaitResponses(connection, ExtentFrames.WINDOW - 1);
    }
    connection.sendUncopied(ExtentFrames.END);
    try {
      return WriteExtentResponse.parseFrom(requireNonNull(awaitResponses(connection, 0)));
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.INTERNAL.exception("the response to an upload cannot be parsed", e);
    }
  }

  private ByteBuffer[] nextFrame(long offset) {
    List<ByteBuffer> parts = new ArrayList<>();
    int room = ExtentFrames.MAX_DATA_BYTES;
    while (room > 0 && !unsent.isEmpty()) {
      ByteBuffer next = unsent.element();
      int step = Math.min(room, next.remaining());
      parts.add(next.slice(next.position(), step));
      room -= step;
      if (!next.position(next.position() + step).hasRemaining()) {
        unsent.remove();
      }
    }
    parts.add(ExtentFrames.trailer(offset, parts));
    return parts.toArray(ByteBuffer[]::new);
  }

  /**
   * Waits until everything is sent and few enough requests are pending. Returns the result of the
   * last poll.
   */
  private @Nullable ByteBuffer awaitResponses(FrameConnection connection, int maxPending) {
    ByteBuffer response = null;
    long probeNanos = System.nanoTime() + PROBE_NANOS;
    while (!connection.isFlushed() || connection.pending() > maxPending) {
      long now = System.nanoTime();
      if (now - deadlineNanos >= 0) {
        throw ErrorCode.DEADLINE_EXCEEDED.exception(
            connection.endpoint() + " did not store an extent in time");
      }
      if (now - probeNanos >= 0) {
        connection.requireNodeIsUp(NearestCalls.TIMEOUT);
        probeNanos = System.nanoTime() + 3 * PROBE_NANOS;
      }
      connection.awaitProgress(Math.min(probeNanos - System.nanoTime(), deadlineNanos - now));
      response = connection.poll();
    }
    return response;
  }
}
