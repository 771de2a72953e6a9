package dev.trivet.replicate.snapshot;

import dev.trivet.replicate.LogPurge;
import dev.trivet.replicate.ratis.TornTail;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the files of a {@link LogPurge} in the directories of Ratis. Confined to one thread. */
public final class PurgedFiles implements LogPurge {
  private final SnapshotDirectories snapshots;
  private final LogRetention retention;
  private final SnapshotSizeTrigger trigger;
  private final long index;

  /** The last entry of the closed segment that holds the index. */
  private long segmentEnd;

  /** What was waiting for deletion when no other file was left; null before that. */
  private @Nullable List<Path> removed;

  public PurgedFiles(
      SnapshotDirectories snapshots,
      LogRetention retention,
      SnapshotSizeTrigger trigger,
      long index) {
    this.snapshots = snapshots;
    this.retention = retention;
    this.trigger = trigger;
    this.index = index;
    this.segmentEnd = index;
  }

  /** A listing can miss a renamed file, so two in a row must show none. */
  @Override
  public Need advance() throws IOException {
    List<Path> before = removed;
    removed = null;
    Path log = snapshots.logDirectory();
    if (isInOpenSegment(log)) {
      return Need.BYTES;
    }
    boolean hasSegment = hasSegmentIn(log) || hasSegmentIn(snapshots.archive().directory());
    if (hasSegment || snapshots.all().stream().anyMatch(each -> each.position().index() <= index)) {
      return Need.SNAPSHOT;
    }
    removed = before == null ? snapshots.removed() : before;
    return before == null || before.stream().anyMatch(Files::exists) ? Need.TIME : Need.NOTHING;
  }

  @Override
  public long lastIndex() {
    return segmentEnd;
  }

  @Override
  public void requestSnapshot() {
    retention.giveUp(segmentEnd);
    snapshots.giveUp(index);
    trigger.renew();
  }

  private boolean isInOpenSegment(Path log) throws IOException {
    try (DirectoryStream<Path> open = Files.newDirectoryStream(log, TornTail.OPEN_SEGMENT + "*")) {
      for (Path segment : open) {
        String name = String.valueOf(segment.getFileName());
        String first = name.substring(TornTail.OPEN_SEGMENT.length());
        if (first.matches("\\d+") && Long.parseLong(first) <= index) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean hasSegmentIn(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      for (ClosedSegment segment : ClosedSegment.newestFirst(directory)) {
        if (segment.firstIndex() <= index) {
          segmentEnd = Math.max(segmentEnd, segment.lastIndex());
          return true;
        }
      }
    }
    return false;
  }
}
