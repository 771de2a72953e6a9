package dev.trivet.replicate.snapshot;

import dev.trivet.replicate.ratis.RaftSettings;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;

/** A file of the Raft log that is no longer written, with its first and last entry. */
record ClosedSegment(Path file, long firstIndex, long lastIndex) {
  private static final Pattern NAME = Pattern.compile("log_(\\d+)-(\\d+)");

  /** The segments in a directory. */
  static List<ClosedSegment> newestFirst(Path directory) throws IOException {
    List<ClosedSegment> segments = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        if (name.matches()) {
          segments.add(
              new ClosedSegment(
                  file, Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
        }
      }
    }
    segments.sort(Comparator.comparingLong(ClosedSegment::lastIndex).reversed());
    return segments;
  }

  long entryCount() {
    return lastIndex - firstIndex + 1;
  }

  /**
   * Reads the entries from an index on, as many as fit into this many bytes, but at least one.
   *
   * @throws IOException if the file is gone, or any entry is damaged or missing
   */
  @SuppressWarnings("NullAway") // Ratis accepts null for the metrics.
  List<LogEntryProto> read(long fromIndex, long bytes) throws IOException {
    List<LogEntryProto> entries = new ArrayList<>();
    AtomicLong bytesLeft = new AtomicLong(bytes);
    int count;
    try {
      count =
          LogSegment.readSegmentFile(
              file.toFile(),
              LogSegmentPath.matchLogSegment(file).getStartEnd(),
              RaftSettings.MAX_RECORD,
              CorruptionPolicy.EXCEPTION,
              null,
              entry -> {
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
