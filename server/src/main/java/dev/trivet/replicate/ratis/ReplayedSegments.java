package dev.trivet.replicate.ratis;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogIndex;

/**
 * Lets Ratis evict log segments from the heap once they have been replayed.
 *
 * <p>After a restart Ratis treats only the entries up to the newest snapshot as written, and does
 * not evict unwritten ones. Later segments could take half a gigabyte, and a node with a smaller
 * heap could not start. A segment that was closed before the restart is complete on disk, so
 * evicting it is safe.
 */
public final class ReplayedSegments {
  private static final Pattern CLOSED = Pattern.compile("log_\\d+-(\\d+)");

  private ReplayedSegments() {}

  /** The last index in any closed segment, or -1. Must be called before the server starts. */
  public static long lastClosed(Path dataDirectory) throws IOException {
    long last = -1;
    for (Path log : RaftFiles.logs(dataDirectory)) {
      last = Math.max(last, lastClosedIn(log));
    }
    return last;
  }

  /** As {@link #lastClosed}, in one directory of segments. */
  static long lastClosedIn(Path log) throws IOException {
    long last = -1;
    try (DirectoryStream<Path> segments = Files.newDirectoryStream(log)) {
      for (Path segment : segments) {
        Matcher name = CLOSED.matcher(segment.getFileName().toString());
        if (name.matches()) {
          last = Math.max(last, Long.parseLong(name.group(1)));
        }
      }
    }
    return last;
  }

  /**
   * Must be called once, after the server has started.
   *
   * @param lastClosed the value from before the start; segments closed since may be partly written
   */
  public static void release(RaftServer.Division division, long lastClosed) {
    RaftLogIndex written =
        (RaftLogIndex)
            RatisReflection.of(division.getRaftLog(), "fileLogWorker", "safeCacheEvictIndex");
    var _ = written.updateToMax(lastClosed, _ -> {});
  }
}
