package dev.trivet.replicate.ratis;

import dev.trivet.store.Directories;
import dev.trivet.store.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes the segments that a received snapshot has replaced: those of a log that ends before the
 * snapshot, or that has another entry in the place of the snapshot's last one.
 *
 * <p>The first remains if a node is killed while it installs the snapshot, and 0.7.0 kept the
 * second. Ratis would take the members from such a log, vote by its last entry, and reject the
 * entries after the snapshot as a gap.
 */
public final class ReplacedLog {
  private static final Logger LOG = LoggerFactory.getLogger(ReplacedLog.class);

  private ReplacedLog() {}

  /**
   * Must be called before Ratis reads the log.
   *
   * @param log the directory of the segments
   * @param snapshot the last entry of a durable snapshot
   */
  public static void remove(Path log, LogPosition snapshot) throws IOException {
    List<Segment> all = Segment.in(log);
    List<Segment> covered =
        all.stream().filter(each -> each.firstIndex() <= snapshot.index()).toList();
    List<Segment> later = all.subList(covered.size(), all.size());
    if (covered.isEmpty()) {
      return;
    }
    LogPosition end = covered.getLast().readEnd();
    boolean isContinued = !later.isEmpty() && later.getFirst().firstIndex() == snapshot.index() + 1;
    if (end.index() < snapshot.index()) {
      // Any other gap is damage, which Ratis reports.
      if (later.isEmpty() || isContinued) {
        delete(covered, log, snapshot);
      }
    } else if (end.term() != snapshot.term()) {
      if (isContinued && later.getFirst().readEnd().term() >= snapshot.term()) {
        delete(covered, log, snapshot);
      } else {
        MarkFiles.set(log, Math.min(MarkFiles.read(log), snapshot.index()));
        // Newest first, so that the conflict stays visible if this is interrupted.
        delete(all.reversed(), log, snapshot);
      }
    }
  }

  private static void delete(List<Segment> segments, Path log, LogPosition snapshot)
      throws IOException {
    for (Segment segment : segments) {
      LOG.info(
          "removing {}, which the snapshot of entry {} has replaced",
          segment.file(),
          snapshot.index());
      Files.delete(segment.file());
    }
    Directories.sync(log);
  }
}
