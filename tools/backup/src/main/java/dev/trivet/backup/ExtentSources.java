package dev.trivet.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.common.ByteRanges;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.ExtentExcerpt;
import dev.trivet.proto.backup.ExtentRanges;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.ReadExtentRequest;
import java.nio.ByteBuffer;
import java.util.List;

/** Reads the extents and excerpts of one attempt at a backup from the cluster. Thread-safe. */
final class ExtentSources implements AutoCloseable {
  // A node's limits for the ranges of one request.
  static final int GROUP_RANGES = 256;
  static final int GROUP_BYTES = 256 << 10;

  private final BackupCalls calls;

  /** By an excerpt's id: its {@code ExtentRanges}. */
  private final DiskMap excerpts = new DiskMap();

  ExtentSources(BackupCalls calls) {
    this.calls = calls;
  }

  void add(ExtentExcerpt excerpt) {
    excerpts.put(excerpt.getId(), excerpt.getSource().toByteString());
  }

  boolean isExcerpt(ExtentSize extent) {
    return excerpts.size() > 0 && excerpts.contains(extent.getId());
  }

  /** The cluster's extent that has these bytes, and their place in it. */
  ExtentRanges sourceOf(ExtentSize extent) {
    ByteString source = excerpts.get(extent.getId());
    if (source == null) {
      return ExtentRanges.newBuilder()
          .setExtent(extent)
          .addAllBounds(ByteRanges.upTo(extent.getSizeBytes()).bounds())
          .build();
    }
    try {
      return ExtentRanges.parseFrom(source);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a temporary file has changed", e);
    }
  }

  /** Throws DATA_LOST if the cluster has lost any of the bytes. */
  byte[] read(ExtentSize extent, long offset, int length) {
    if (!isExcerpt(extent)) {
      return calls.readExtent(extent.getId(), offset, length);
    }
    ExtentRanges source = sourceOf(extent);
    List<ReadExtentRequest> ranges =
        ByteRanges.ofBounds(source.getBoundsList()).at(offset, length).stream()
            .map(range ->
                ReadExtentRequest.newBuilder()
                    .setId(source.getExtent().getId())
                    .setOffset(range.offset())
                    .setLength(range.length())
                    .build())
            .toList();
    ByteBuffer bytes = ByteBuffer.allocate(length);
    for (int next = 0; next < ranges.size(); ) {
      next += readFirst(ranges.subList(next, ranges.size()), bytes);
    }
    if (bytes.hasRemaining()) {
      throw ErrorCode.INTERNAL.exception("a node sent too few bytes of an excerpt");
    }
    return bytes.array();
  }

  /** Reads as many ranges as one request allows, and returns their number. */
  private int readFirst(List<ReadExtentRequest> ranges, ByteBuffer target) {
    int count = 0;
    for (long bytes = 0; count < Math.min(ranges.size(), GROUP_RANGES); count++) {
      bytes += ranges.get(count).getLength();
      if (bytes > GROUP_BYTES) {
        break;
      }
    }
    List<ByteString> received = count > 1 ? calls.readExtents(ranges.subList(0, count)) : List.of();
    if (received.isEmpty()) {
      ReadExtentRequest first = ranges.getFirst();
      target.put(calls.readExtent(first.getId(), first.getOffset(), (int) first.getLength()));
      return 1;
    }
    received.forEach(bytes -> bytes.copyTo(target));
    return received.size();
  }

  @Override
  public void close() {
    excerpts.close();
  }
}
