package dev.trivet.replicate.snapshot;

import dev.trivet.replicate.ratis.Segment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** A file of the Raft log that is no longer written, with its first and last entry. */
record ClosedSegment(Path file, long firstIndex, long lastIndex) {
  /** The segments in a directory. */
  static List<ClosedSegment> newestFirst(Path directory) throws IOException {
    return Segment.in(directory).reversed().stream()
        .filter(segment -> !segment.isOpen())
        .map(
            segment -> new ClosedSegment(segment.file(), segment.firstIndex(), segment.lastIndex()))
        .toList();
  }

  long entryCount() {
    return lastIndex - firstIndex + 1;
  }

  /**
   * Reads the entries from an index on, as many as fit into this many bytes, but at least one.
   *
   * @throws IOException if the file is gone, or any entry is damaged or missing
   */
  List<LogEntryProto> read(long fromIndex, long bytes) throws IOException {
    List<LogEntryProto> entries = new ArrayList<>();
    AtomicLong bytesLeft = new AtomicLong(bytes);
    int count;
    try {
      count =
          new Segment(file, firstIndex, lastIndex)
              .read(entry -> {
                long size = Math.max(LogArchive.MIN_ENTRY_BYTES, entry.getSerializedSize());
                if (entry.getIndex() >= fromIndex
                    && (bytesLeft.addAndGet(-size) >= 0 || entries.isEmpty())) {
                  entries.add(entry);
                }
              });
    } catch (IllegalStateException | IllegalArgumentException e) {
      throw new IOException(file + " is damaged", e);
    }
    if (count != entryCount() || entries.isEmpty() || entries.getFirst().getIndex() != fromIndex) {
      throw new IOException(file + " does not hold the entries that its name states");
    }
    return entries;
  }
}
