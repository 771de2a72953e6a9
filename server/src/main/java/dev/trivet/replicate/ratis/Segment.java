package dev.trivet.replicate.ratis;

import static java.util.Objects.requireNonNull;

import dev.trivet.store.LogPosition;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;

/**
 * A file of Ratis's log, named {@code log_FIRST-LAST} or {@code log_inprogress_FIRST}. All its
 * entries have the same term.
 *
 * @param lastIndex the last index in its name; {@link #OPEN} for the open segment
 */
public record Segment(Path file, long firstIndex, long lastIndex) {
  private static final long OPEN = Long.MAX_VALUE;
  private static final Pattern NAME = Pattern.compile("log_(?:(\\d+)-(\\d+)|inprogress_(\\d+))");

  /** The segments in a directory, oldest first. */
  public static List<Segment> in(Path directory) throws IOException {
    List<Segment> segments = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        if (name.matches()) {
          segments.add(
              name.group(1) == null
                  ? new Segment(file, Long.parseLong(name.group(3)), OPEN)
                  : new Segment(
                      file, Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
        }
      }
    }
    segments.sort(Comparator.comparingLong(Segment::firstIndex));
    return segments;
  }

  public boolean isOpen() {
    return lastIndex == OPEN;
  }

  /** The name that it has when it is closed after an entry. */
  Path closedAt(long index) {
    return file.resolveSibling("log_" + firstIndex + "-" + index);
  }

  /**
   * Reads the entries in order.
   *
   * @return their number
   * @throws IOException if the file is gone or damaged
   */
  @SuppressWarnings("NullAway") // Ratis accepts null for the metrics.
  public int read(Consumer<LogEntryProto> reader) throws IOException {
    // A crash can leave a new segment without its header.
    if (Files.size(file) == 0) {
      return 0;
    }
    return LogSegment.readSegmentFile(
        file.toFile(),
        LogSegmentPath.matchLogSegment(file).getStartEnd(),
        RaftSettings.MAX_RECORD,
        CorruptionPolicy.EXCEPTION,
        null,
        reader);
  }

  /** The position of the last entry; {@link LogPosition#NONE} if there is none. */
  LogPosition readEnd() throws IOException {
    AtomicReference<LogPosition> last = new AtomicReference<>(LogPosition.NONE);
    int _ = read(entry -> last.set(new LogPosition(entry.getTerm(), entry.getIndex())));
    return requireNonNull(last.get());
  }
}
