package dev.trivet.extents;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.ByteArrays;
import dev.trivet.extents.io.Crc64Nvme;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;

/** An upload of one extent to its holders. Splits the caller's bytes into frames. */
final class QuorumUpload implements ExtentStorage.Upload {
  /** Smaller writes are collected: a frame of their own would cost more than the copy. */
  private static final int MIN_UNCOPIED_BYTES = 64 << 10;

  private static final long MIN_ADVISED_BYTES = 16 << 20;

  private final ExtentHeader header;
  private final long roomBytes;
  private final QuorumWrite quorumWrite;
  private final UploadPermit uploadPermit;
  private final UploadDeadline deadline;
  private final QuorumExtents extents;
  private final Crc64Nvme payload = new Crc64Nvme();
  private byte[] frame = {};
  private int filled;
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
    send(bytes.remaining(), () -> cut(bytes));
  }

  @Override
  public void write(ByteString bytes) {
    send(bytes.size(), () -> cut(bytes));
  }

  private void send(int length, Runnable sending) {
    requireOpen();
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

  private void cut(ByteString bytes) {
    if (bytes.size() < MIN_UNCOPIED_BYTES) {
      bytes.asReadOnlyByteBufferList().forEach(this::cut);
      return;
    }
    sendCollected();
    for (int at = 0; at < bytes.size(); at += Frames.MAX_BYTES) {
      sendFrame(bytes.substring(at, Math.min(bytes.size(), at + Frames.MAX_BYTES)));
    }
  }

  private void cut(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (filled == 0) {
        // The previous array is still queued for the replicas.
        frame = new byte[Frames.MAX_BYTES];
      }
      int step = Math.min(bytes.remaining(), frame.length - filled);
      bytes.get(frame, filled, step);
      filled += step;
      if (filled == frame.length) {
        sendCollected();
      }
    }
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
    uploadPermit.end();
  }

  private void sendCollected() {
    if (filled > 0) {
      sendFrame(UnsafeByteOperations.unsafeWrap(frame, 0, filled));
      filled = 0;
    }
  }

  private void sendFrame(ByteString bytes) {
    ByteArrays.forEach(bytes, payload::update);
    quorumWrite.offer(Frames.frame(size, bytes).build());
    size += bytes.size();
  }

  private void requireOpen() {
    if (isEnded) {
      throw new IllegalStateException(
          "the upload of extent " + ExtentId.of(header.getId()) + " has ended");
    }
  }
}
