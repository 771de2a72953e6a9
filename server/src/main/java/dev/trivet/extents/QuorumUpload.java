package dev.trivet.extents;

import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;

/** One extent on its way to all nodes: cuts the caller's bytes into frames. */
final class QuorumUpload implements ExtentStorage.Upload {
  private final ExtentHeader header;
  private final Lanes lanes;
  private final Turn turn;
  private final UploadDeadline deadline;
  private final QuorumExtents extents;
  private final Crc64Nvme payload = new Crc64Nvme();
  private byte[] frame = {};
  private int filled;
  private long size;
  private boolean isEnded;

  /**
   * @param extents where the next extent begins
   */
  QuorumUpload(
      ExtentHeader header, Lanes lanes, Turn turn, UploadDeadline deadline, QuorumExtents extents) {
    this.deadline = deadline;
    this.header = header;
    this.lanes = lanes;
    this.turn = turn;
    this.extents = extents;
  }

  @Override
  public void write(ByteBuffer bytes) {
    requireOpen();
    if (size + filled + bytes.remaining() > ExtentFormat.MAX_PAYLOAD_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an extent has at most "
              + ExtentFormat.MAX_PAYLOAD_BYTES
              + " bytes, got "
              + (size + filled + bytes.remaining()));
    }
    if (bytes.hasRemaining()) {
      deadline.busy();
      try {
        cut(bytes);
      } finally {
        deadline.idle();
      }
    }
  }

  private void cut(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (filled == 0) {
        // The lanes still keep the last one.
        frame = new byte[Frames.MAX_BYTES];
      }
      int step = Math.min(bytes.remaining(), frame.length - filled);
      bytes.get(frame, filled, step);
      filled += step;
      if (filled == frame.length) {
        sendFrame();
      }
    }
  }

  @Override
  public Extent finish() {
    requireOpen();
    deadline.busy();
    if (filled > 0) {
      sendFrame();
    }
    int leftOut =
        lanes.finish(ExtentEnd.newBuilder().setSizeBytes(size).setCrc64(payload.value()).build());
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
    return extents.begin(turn.passOn());
  }

  @Override
  public long beganMillis() {
    return header.getBeganMillis();
  }

  @Override
  public void close() {
    if (!isEnded) {
      isEnded = true;
      lanes.abandon();
    }
    turn.end();
  }

  private void sendFrame() {
    payload.update(frame, 0, filled);
    lanes.offer(Frames.frame(size, UnsafeByteOperations.unsafeWrap(frame, 0, filled)).build());
    size += filled;
    filled = 0;
  }

  private void requireOpen() {
    if (isEnded) {
      throw new IllegalStateException(
          "the upload of extent " + ExtentId.of(header.getId()) + " has ended");
    }
  }
}
