package dev.trivet.extents;

import static com.google.common.base.Preconditions.checkState;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.Chunk;
import dev.trivet.extents.io.Crc64Nvme;
import dev.trivet.extents.quorum.QuorumWrite;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.peer.frames.FrameBuffer;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An upload of one extent to its holders, in chunks. These are in pooled buffers if possible. If
 * slow senders or a hanging node hold all of those, it uses the heap instead of waiting for them.
 */
final class QuorumUpload implements ExtentStorage.Upload {

  private static final long MIN_ADVISED_BYTES = 16 << 20;

  private final ExtentHeader header;
  private final long roomBytes;
  private final QuorumWrite quorumWrite;
  private final UploadPermit uploadPermit;
  private final UploadDeadline deadline;
  private final QuorumExtents extents;
  private final Crc64Nvme payload = new Crc64Nvme();

  /** The bytes after the last chunk; null if there are none. */
  private @Nullable ByteBuffer collected;

  /** The memory of {@link #collected}, unless that is on the heap. */
  private @Nullable FrameBuffer pooled;

  /** The bytes in the chunks so far. */
  private long size;

  private boolean isEnded;

  /**
   * @param roomBytes what the fullest destination has left
   * @param extents starts the next extent
   */
  QuorumUpload(
      ExtentHeader header,
      long roomBytes,
      QuorumWrite quorumWrite,
      UploadPermit uploadPermit,
      UploadDeadline deadline,
      QuorumExtents extents) {
    this.deadline = deadline;
    this.header = header;
    this.roomBytes = roomBytes;
    this.quorumWrite = quorumWrite;
    this.uploadPermit = uploadPermit;
    this.extents = extents;
  }

  @Override
  public void write(ByteBuffer bytes) {
    send(bytes.remaining(), () -> collect(bytes));
  }

  @Override
  public void write(ByteString bytes) {
    send(bytes.size(), () -> bytes.asReadOnlyByteBufferList().forEach(this::collect));
  }

  @Override
  public void write(Chunk chunk) {
    checkState(collected == null && chunk.offset() == size, "a chunk is out of order");
    send(chunk.length(), () -> forward(chunk));
  }

  private void send(int length, Runnable sending) {
    requireOpen();
    int filled = collected == null ? 0 : collected.position();
    if (size + filled + length > ExtentFormat.MAX_PAYLOAD_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an extent has at most "
              + ExtentFormat.MAX_PAYLOAD_BYTES
              + " bytes, got "
              + (size + filled + length));
    }
    if (length > 0) {
      deadline.busy();
      try {
        sending.run();
      } finally {
        deadline.idle();
      }
    }
  }

  private void forward(Chunk chunk) {
    FrameBuffer buffer = chunk.buffer();
    if (buffer != null
        && buffer.isLarge()
        && quorumWrite.awaitBuffer(() -> buffer.tryMoveTo(extents.buffers()))) {
      offer(chunk);
      return;
    }
    for (int at = 0; at < chunk.length(); at += Chunk.HEAP_BYTES) {
      offer(chunk.copyToHeap(at));
    }
  }

  private void collect(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (collected == null) {
        collected =
            quorumWrite.awaitBuffer(this::tryTakeBuffer)
                ? requireNonNull(pooled).slice(ExtentFrames.MAX_DATA_BYTES)
                : ByteBuffer.allocate(Chunk.HEAP_BYTES);
      }
      dev.trivet.frames.Frames.move(bytes, collected);
      if (!collected.hasRemaining()) {
        sendCollected();
      }
    }
  }

  private boolean tryTakeBuffer() {
    pooled = extents.buffers().take(Duration.ZERO);
    return pooled != null;
  }

  @Override
  public Extent finish() {
    requireOpen();
    deadline.busy();
    sendCollected();
    int leftOut =
        quorumWrite.finish(
            ExtentEnd.newBuilder().setSizeBytes(size).setCrc64(payload.value()).build());
    isEnded = true;
    extents.noteLeftOut(leftOut);
    return Extent.newBuilder()
        .setId(header.getId())
        .setSizeBytes(size)
        .setCrc64(payload.value())
        .build();
  }

  @Override
  public ExtentStorage.Upload next() {
    return extents.begin(uploadPermit.passOn());
  }

  @Override
  public long advisedBytes() {
    return Math.clamp(roomBytes / 4, MIN_ADVISED_BYTES, ExtentFormat.MAX_PAYLOAD_BYTES);
  }

  @Override
  public long beganMillis() {
    return header.getBeganMillis();
  }

  @Override
  public void close() {
    if (!isEnded) {
      isEnded = true;
      quorumWrite.abandon();
    }
    dropCollected();
    uploadPermit.end();
  }

  private void sendCollected() {
    if (collected != null) {
      try {
        offer(Chunk.of(size, collected.flip(), pooled));
      } finally {
        dropCollected();
      }
    }
  }

  private void dropCollected() {
    collected = null;
    if (pooled != null) {
      pooled.release();
      pooled = null;
    }
  }

  private void offer(Chunk chunk) {
    quorumWrite.offer(chunk);
    payload.update(chunk.data());
    size += chunk.length();
  }

  private void requireOpen() {
    if (isEnded) {
      throw new IllegalStateException(
          "the upload of extent " + ExtentId.of(header.getId()) + " has ended");
    }
  }
}
