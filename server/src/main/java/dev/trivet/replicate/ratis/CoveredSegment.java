package dev.trivet.replicate.ratis;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the open segment of a log that ends before the newest snapshot.
 *
 * <p>This state remains if a node is killed after installing a snapshot and before discarding its
 * log. At startup Ratis removes the closed segments but keeps the open one, and then rejects every
 * entry after the snapshot as a gap.
 */
public final class CoveredSegment {
  private static final Logger LOG = LoggerFactory.getLogger(CoveredSegment.class);

  private CoveredSegment() {}

  /**
   * Must be called before Ratis reads the log.
   *
   * @param log the directory of the log segments
   * @param snapshot the index of the last entry in a durable snapshot
   */
  public static void remove(Path log, long snapshot) throws IOException {
    try (DirectoryStream<Path> open = Files.newDirectoryStream(log, TornTail.OPEN_SEGMENT + "*")) {
      for (Path segment : open) {
        // Ratis removes an empty segment itself, without reading it.
        if (Files.size(segment) > 0 && last(segment) < snapshot) {
          LOG.info(
              getMarker("CoveredSegment.ends-before-the-snapshot-of-entry-and-is-removed"),
              "{} ends before the snapshot of entry {} and is removed",
              segment,
              snapshot);
          Files.delete(segment);
          Directories.sync(log);
        }
      }
    }
  }

  /** Index of the last entry; -1 when there is none. */
  @SuppressWarnings("NullAway") // No metrics, as in Ratis's own segment tool.
  private static long last(Path segment) throws IOException {
    AtomicLong last = new AtomicLong(-1);
    int _ =
        LogSegment.readSegmentFile(
            segment.toFile(),
            LogSegmentPath.matchLogSegment(segment).getStartEnd(),
            RaftSettings.MAX_RECORD,
            CorruptionPolicy.EXCEPTION,
            null,
            entry -> last.set(entry.getIndex()));
    return last.get();
  }
}
