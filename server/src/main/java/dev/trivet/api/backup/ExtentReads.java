package dev.trivet.api.backup;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.io.DiskThreads;
import dev.trivet.proto.backup.ReadExtentRequest;
import dev.trivet.proto.backup.ReadExtentsResponse;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Reads the ranges of extents that a backup requests. */
final class ExtentReads {
  private static final int MAX_RANGES = 256;
  private static final int MAX_BYTES = 256 << 10;

  /** Far below the client's deadline. */
  private static final long BATCH_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A batch runs on one of these, which saves a thread switch for each file. */
  private final DiskThreads threads = new DiskThreads(6);

  private final ExtentStorage extents;

  ExtentReads(ExtentStorage extents) {
    this.extents = extents;
  }

  void one(ReadExtentRequest range, ExtentStorage.Sink sink) {
    ExtentId id = BackupsService.extentId(range.getId());
    long offset = range.getOffset();
    long length = range.getLength();
    if (offset < 0 || length < 0 || offset + length < 0) {
      throw ErrorCode.INVALID_RANGE.exception();
    }
    extents.read(id, offset, length, sink);
  }

  ReadExtentsResponse batch(List<ReadExtentRequest> ranges) {
    long bytes =
        ranges.stream().mapToLong(range -> Math.clamp(range.getLength(), 0, MAX_BYTES + 1)).sum();
    if (ranges.size() > MAX_RANGES || bytes > MAX_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception("ask for at most 256 ranges of 256 KiB in all");
    }
    try {
      return threads.call(() -> readFirst(ranges));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ReadExtentsResponse readFirst(List<ReadExtentRequest> ranges) {
    ReadExtentsResponse.Builder response = ReadExtentsResponse.newBuilder();
    long began = System.nanoTime();
    for (ReadExtentRequest range : ranges) {
      List<ByteString> parts = new ArrayList<>();
      try {
        one(range, parts::add);
      } catch (TrivetException _) {
        // The client requests this range by itself, and gets the error then.
        break;
      }
      response.addData(ByteString.copyFrom(parts));
      if (System.nanoTime() - began > BATCH_NANOS) {
        break;
      }
    }
    return response.build();
  }
}
