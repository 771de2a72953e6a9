package dev.trivet.replicate.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps purged log segments for a member that is away, for as long as they are cheaper to send than
 * the store. They are hard links outside Ratis's log, because Ratis holds a record of each of its
 * entries on the heap, and reads all of them at startup.
 *
 * <p>Invariants: the segments are consecutive, and all their entries are committed. Nothing depends
 * on them for safety, so they are not synced, and after any failure a snapshot is sent instead.
 *
 * <p>{@link #open}, {@link #update} and {@link #clear} are confined to the apply thread. The rest
 * is thread-safe.
 */
public final class LogArchive {
  private static final Logger LOG = LoggerFactory.getLogger(LogArchive.class);

  /** A smaller entry costs as much as this to hold, send and apply. */
  static final int MIN_ENTRY_BYTES = 512;

  /** The archive takes at most one part in this many of the space that would be free without it. */
  private static final int FREE_PARTS = 4;

  /** Limits the list in memory and the work of an update. That is 32 GiB of log. */
  private static final int MAX_SEGMENTS = 4096;

  private final Path log;
  private final Path directory;
  private final ThrottledDeleter deleter;

  /** Newest first. Replaced, never changed. */
  private volatile List<ClosedSegment> segments = List.of();

  /** The last index of the newest segment that could not be read. */
  private final AtomicLong unreadableIndex = new AtomicLong(-1);

  private LogArchive(Path log, ThrottledDeleter deleter) {
    this.log = log;
    this.directory = log.resolveSibling("archive");
    this.deleter = deleter;
  }

  /** Opens the archive next to the directory of Ratis's log. Reads no segment. */
  static LogArchive open(Path log, ThrottledDeleter deleter) {
    LogArchive archive = new LogArchive(log, deleter);
    archive.update(-1, 0, Long.MAX_VALUE);
    return archive;
  }

  /**
   * Takes over the segments that Ratis is about to purge, and drops those that are no longer worth
   * keeping.
   *
   * @param purgeIndex a committed index, up to which the log is purged
   * @param neededIndex the lowest index that a member may need
   * @param maxBytes the size beyond which a snapshot is cheaper
   */
  void update(long purgeIndex, long neededIndex, long maxBytes) {
    try {
      for (ClosedSegment segment : ClosedSegment.newestFirst(log)) {
        Path link = directory.resolve(segment.file().getFileName());
        if (maxBytes > 0
            && segment.lastIndex() <= purgeIndex
            && segment.lastIndex() >= neededIndex
            && !Files.exists(link)) {
          Files.createDirectories(directory);
          Files.createLink(link, segment.file());
        }
      }
    } catch (IOException | UnsupportedOperationException e) {
      LOG.info("failed to archive the log: {}", e.toString());
    }
    try {
      trim(Math.max(neededIndex, unreadableIndex.get() + 1), maxBytes);
    } catch (IOException e) {
      segments = List.of();
      LOG.info("failed to trim {}: {}", directory, e.toString());
    }
  }

  Path directory() {
    return directory;
  }

  /** Drops all segments. */
  public void clear() {
    update(-1, 0, 0);
  }

  private void trim(long neededIndex, long maxBytes) throws IOException {
    List<ClosedSegment> all =
        Files.exists(directory) ? ClosedSegment.newestFirst(directory) : List.of();
    if (all.isEmpty()) {
      segments = all;
      return;
    }
    long[] sizes = new long[all.size()];
    for (int i = 0; i < sizes.length; i++) {
      sizes[i] = Files.size(all.get(i).file());
    }
    long freeBytes = directory.toFile().getUsableSpace() + Arrays.stream(sizes).sum();
    long bytesLeft = Math.min(maxBytes, freeBytes / FREE_PARTS);
    int kept = 0;
    for (ClosedSegment segment : all) {
      bytesLeft -= Math.max(sizes[kept], segment.entryCount() * MIN_ENTRY_BYTES);
      boolean isConsecutive =
          kept == 0 || all.get(kept - 1).firstIndex() == segment.lastIndex() + 1;
      if (bytesLeft < 0
          || kept == MAX_SEGMENTS
          || !isConsecutive
          || segment.lastIndex() < neededIndex) {
        break;
      }
      kept++;
    }
    segments = List.copyOf(all.subList(0, kept));
    List<Path> dropped = all.stream().skip(kept).map(ClosedSegment::file).toList();
    if (!dropped.isEmpty()) {
      deleter.takeOver(dropped, "archive." + all.get(kept).lastIndex());
      for (Path file : dropped) {
        Files.delete(file);
      }
    }
  }

  /** Whether it has every entry from the first index to the last, inclusive. */
  public boolean covers(long firstIndex, long lastIndex) {
    List<ClosedSegment> known = segments;
    return !known.isEmpty()
        && firstIndex > unreadableIndex.get()
        && known.getLast().firstIndex() <= firstIndex
        && known.getFirst().lastIndex() >= lastIndex;
  }

  /**
   * Reads entries of one segment, from an index on, as many as fit into this many bytes, but at
   * least one.
   *
   * @return nothing if that entry is not here or cannot be read
   */
  public List<LogEntryProto> read(long fromIndex, long bytes) {
    for (ClosedSegment segment : segments) {
      if (segment.firstIndex() <= fromIndex && fromIndex <= segment.lastIndex()) {
        try {
          return segment.read(fromIndex, bytes);
        } catch (IOException e) {
          unreadableIndex.accumulateAndGet(segment.lastIndex(), Math::max);
          LOG.info(
              "failed to read {}, so a snapshot is sent instead: {}", segment.file(), e.toString());
        }
      }
    }
    return List.of();
  }
}
