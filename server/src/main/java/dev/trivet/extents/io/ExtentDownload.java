package dev.trivet.extents.io;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.peer.frames.BufferQuota;
import dev.trivet.peer.frames.FrameBuffer;
import dev.trivet.peer.frames.PeerConnections;
import dev.trivet.proto.peer.ExtentReadRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Reads one extent from another node, in chunks that can be written as they are. Confined to one
 * thread.
 */
public final class ExtentDownload {
  /** Up to this size, a chunk needs a large buffer on neither node. */
  private static final int SMALL_BYTES = 64 << 10;

  private final ByteString id;
  private final CommitPriority priority;
  private long sizeBytes;
  private long offset;
  private long crc64;

  /**
   * Sends nothing yet.
   *
   * @param expectedBytes only selects the first buffer; the other node says how long the extent is
   */
  public ExtentDownload(ByteString id, long expectedBytes, CommitPriority priority) {
    this.id = id;
    this.sizeBytes = expectedBytes;
    this.priority = priority;
  }

  /**
   * Passes the next chunk to a sink, which must not retain it. An empty extent has none.
   *
   * @return whether there are more
   * @throws dev.trivet.errors.TrivetException the other node's error, UNREACHABLE, or one for a bad
   *     frame
   */
  public boolean next(
      PeerConnections source, BufferQuota buffers, Duration timeout, Consumer<Chunk> sink) {
    FrameBuffer buffer = sizeBytes - offset > SMALL_BYTES ? buffers.take(timeout) : null;
    try {
      ExtentReadRequest request =
          ExtentReadRequest.newBuilder()
              .setId(id)
              .setOffset(offset)
              .setLength(buffer == null ? SMALL_BYTES : ExtentFrames.MAX_DATA_BYTES)
              .build();
      source.exchange(
          ExtentFrames.READ,
          ByteBuffer.wrap(request.toByteArray()),
          timeout,
          buffer == null ? ByteBuffer::allocate : buffer::slice,
          response -> accept(response, sink));
      return offset < sizeBytes;
    } finally {
      if (buffer != null) {
        buffer.release();
      }
    }
  }

  /** Of the entire extent, as the other node reports it. */
  public long crc64() {
    return crc64;
  }

  private void accept(ByteBuffer response, Consumer<Chunk> sink) {
    int end = response.limit() - ExtentFrames.READ_TAIL_BYTES;
    if (end < 0) {
      throw ErrorCode.BAD_DIGEST.exception(
          "the response to a read has only " + response.limit() + " bytes");
    }
    sizeBytes = response.position(end).getLong();
    crc64 = response.getLong();
    if (response.get() != 0) {
      priority.noteRemoteCommit();
    }
    if (offset < sizeBytes) {
      Chunk chunk = Chunk.parse(offset, response.slice(0, end), null);
      sink.accept(chunk);
      offset += chunk.length();
    }
  }
}
