package dev.trivet.extents;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.state.entry.ExtentId;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The copy of an upload that another node is sending. It can be used for one upload after another,
 * and must be abandoned after any failure. Used by one thread at a time.
 */
final class IncomingCopy {
  private final LocalExtents local;
  private final Semaphore permits;

  /** Holds a permit while it is set. */
  private @Nullable ExtentWriter writer;

  IncomingCopy(LocalExtents local, Semaphore permits) {
    this.local = local;
    this.permits = permits;
  }

  void begin(ExtentHeader header) {
    if (writer != null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the previous upload has not ended");
    }
    ExtentId id = parseId(header.getId());
    if (!permits.tryAcquire()) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception();
    }
    try {
      writer = local.receive(id, header.getBeganMillis(), header.getMayUseReserve());
      writer.skipCrc64();
    } finally {
      if (writer == null) {
        permits.release();
      }
    }
  }

  static ExtentId parseId(ByteString id) {
    if (id.size() != ExtentId.BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an extent id has " + ExtentId.BYTES + " bytes, got " + id.size());
    }
    return ExtentId.of(id);
  }

  boolean isOpen() {
    return writer != null;
  }

  ExtentWriter requireWriter() {
    if (writer == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("no upload has begun");
    }
    return writer;
  }

  /** Returns when the file is durable. */
  void end(ExtentEnd end) {
    requireWriter().complete(end.getSizeBytes(), end.getCrc64());
    writer = null;
    permits.release();
  }

  /** Removes an incomplete file, if there is one. */
  void abandon() {
    ExtentWriter open = writer;
    if (open != null) {
      writer = null;
      try {
        open.close();
      } finally {
        permits.release();
      }
    }
  }
}
