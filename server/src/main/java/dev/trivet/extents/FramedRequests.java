package dev.trivet.extents;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.Chunk;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.peer.frames.FrameService;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.proto.peer.ExtentReadRequest;
import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Serves the {@link ExtentFrames} of one connection from another node. Confined to its thread. */
final class FramedRequests implements FrameService.Requests {
  private final LocalExtents local;
  private final IncomingCopy copy;
  private final LongAdder receivedBytes;

  FramedRequests(LocalExtents local, IncomingCopy copy, LongAdder receivedBytes) {
    this.local = local;
    this.copy = copy;
    this.receivedBytes = receivedBytes;
  }

  @Override
  public void authenticate() {
    // What the handshake has checked cannot change while the node runs.
  }

  @Override
  public ByteBuffer handle(int type, ByteBuffer payload, FrameService.Buffers buffers) {
    try {
      switch (type) {
        case ExtentFrames.BEGIN -> copy.begin(parse(ExtentHeader.parser(), payload));
        case ExtentFrames.DATA -> append(payload);
        case ExtentFrames.END -> copy.end(parse(ExtentEnd.parser(), payload));
        case ExtentFrames.READ -> {
          return read(parse(ExtentReadRequest.parser(), payload), buffers);
        }
        default -> throw ErrorCode.UNIMPLEMENTED.exception("unknown frame type " + type);
      }
      return ByteBuffer.allocate(0);
    } catch (RuntimeException e) {
      copy.abandon();
      throw e;
    }
  }

  private void append(ByteBuffer payload) {
    ExtentWriter writer = copy.requireWriter();
    Chunk chunk = Chunk.parse(writer.size(), payload, null);
    receivedBytes.add(chunk.length());
    writer.append(chunk);
  }

  private ByteBuffer read(ExtentReadRequest request, FrameService.Buffers buffers) {
    ExtentId id = IncomingCopy.parseId(request.getId());
    long offset = request.getOffset();
    if (offset < 0
        || request.getLength() <= 0
        || request.getLength() > ExtentFrames.MAX_DATA_BYTES) {
      throw ErrorCode.INVALID_RANGE.exception(
          "cannot read " + request.getLength() + " bytes at " + offset + " in one frame");
    }
    LocalExtents.Reading<ByteBuffer> reading =
        reader -> {
          int length = Math.clamp(reader.size() - offset, 0, (int) request.getLength());
          ByteBuffer response =
              buffers.apply(
                  length + ExtentFrames.trailerBytes(length) + ExtentFrames.READ_TAIL_BYTES);
          reader.readInto(offset, response.slice(0, length));
          response
              .position(length)
              .put(ExtentFrames.trailer(offset, List.of(response.slice(0, length))));
          return response
              .putLong(reader.size())
              .putLong(reader.crc64())
              .put((byte) (local.priority().isServingCommits() ? 1 : 0))
              .flip();
        };
    // Small extents are read once, and would only displace the open files of mounts.
    return offset == 0 ? local.read(id, reading) : local.readCached(id, reading);
  }

  private static <M> M parse(Parser<M> parser, ByteBuffer payload) {
    try {
      return parser.parseFrom(payload);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.UNREADABLE_REQUEST.exception("a frame cannot be parsed", e);
    }
  }

  /** The sending node decides when to give up on a slow client. */
  @Override
  public Duration idleTimeout() {
    return copy.isOpen() ? QuorumExtents.MAX_UPLOAD : FrameService.Requests.super.idleTimeout();
  }

  @Override
  public void close() {
    copy.abandon();
  }
}
