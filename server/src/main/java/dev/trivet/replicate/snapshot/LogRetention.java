package dev.trivet.replicate.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * Decides how far the log is purged after a snapshot. Recent segments stay, so that a node that
 * restarts catches up from the log instead of receiving the whole store. Older ones go to the
 * {@link LogArchive} while a member needs them.
 *
 * <p>By default the log of the last ten minutes stays, up to 256 MiB, 65,536 entries and 1/32 of
 * the disk. On a full disk it is purged.
 *
 * <p>Confined to the apply thread, except for {@link #purgeAllOnce} and {@link #giveUp}.
 */
public final class LogRetention {

  private static final Duration MAX_AGE = Duration.ofMinutes(10);

  /** Ratis keeps a record of each entry on the heap. */
  private static final long MAX_ENTRIES = 65_536;

  /** The retained log takes one part in this many of the disk at most. */
  private static final long DISK_PARTS = 32;

  /** With the default size, a transfer holds {@link #MAX_ENTRIES} more. */
  private static final long HELD_ENTRY_BYTES = 4 << 10;

  private final long maxBytes;
  private final AtomicBoolean purgesAll = new AtomicBoolean();

  /** No entry up to this one is retained or archived. */
  private final AtomicLong givenUp = new AtomicLong(-1);

  private @Nullable Path directory;

  /** Ratis requires that the indexes it is given never fall below one that it knows. */
  private long floor = -1;

  /** Whether the last purge retained nothing on purpose. */
  private boolean hasPurgedAll;

  /**
   * @param maxBytes 0 purges the log up to each snapshot
   */
  public LogRetention(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** How many entries may pile up on Ratis's heap during a transfer, if they can be archived. */
  public long maxHeldEntries() {
    return maxBytes == 0 ? Long.MAX_VALUE : maxBytes / HELD_ENTRY_BYTES;
  }

  /** Sets the directory that holds the segments. */
  public void open(Path logDirectory) {
    directory = logDirectory;
  }

  /** Records a snapshot that Ratis found at startup or received. */
  public void onSnapshotLoaded(long index) {
    floor = Math.max(floor, index);
  }

  /** Makes the next purge retain nothing, for when the disk is full. Thread-safe. */
  public void purgeAllOnce() {
    purgesAll.set(true);
  }

  /** Stops retaining the entries up to an index, because they hold deleted data. Thread-safe. */
  void giveUp(long index) {
    givenUp.accumulateAndGet(index, Math::max);
  }

  /** The last index that may be purged, now that a snapshot covers the log up to this one. */
  public long purgeIndex(long snapshotIndex) {
    Path log = directory;
    long index = snapshotIndex;
    hasPurgedAll = purgesAll.getAndSet(false) || maxBytes == 0;
    if (!hasPurgedAll && log != null) {
      try {
        long unwanted = Math.max(givenUp.get(), lastIndexNotRetained(log));
        index = Math.min(snapshotIndex, Math.max(floor, unwanted));
      } catch (IOException _) {
        // A segment was truncated or purged meanwhile. Retaining nothing is always correct.
      }
    }
    floor = Math.max(floor, index);
    return index;
  }

  /** -1 if all segments are retained. */
  private long lastIndexNotRetained(Path log) throws IOException {
    long diskBytes = log.toFile().getTotalSpace();
    long bytesLeft = diskBytes == 0 ? maxBytes : Math.min(maxBytes, diskBytes / DISK_PARTS);
    long entriesLeft = MAX_ENTRIES;
    Instant oldest = Instant.now().minus(MAX_AGE);
    for (ClosedSegment segment : ClosedSegment.newestFirst(log)) {
      bytesLeft -= Files.size(segment.file());
      entriesLeft -= segment.entryCount();
      if (bytesLeft < 0
          || entriesLeft < 0
          || Files.getLastModifiedTime(segment.file()).toInstant().isBefore(oldest)) {
        return segment.lastIndex();
      }
    }
    return -1;
  }

  /**
   * Archives what the last {@link #purgeIndex} gave up and a member lacks. Every node does so,
   * because any may be the leader when that member returns.
   *
   * @param storeBytes the size of a snapshot
   */
  public void archive(
      LogArchive archive, RaftServer.Division division, long purgeIndex, long storeBytes) {
    long neededIndex = Math.max(lowestCommitIndex(division), givenUp.get() + 1);
    archive.update(purgeIndex, neededIndex, hasPurgedAll ? 0 : storeBytes);
  }

  /** The leader's requests carry each member's commit index. One that is unknown counts as -1. */
  private static long lowestCommitIndex(RaftServer.Division division) {
    Map<RaftPeerId, Long> known = new HashMap<>();
    division
        .getCommitInfos()
        .forEach(
            info -> known.put(RaftPeerId.valueOf(info.getServer().getId()), info.getCommitIndex()));
    Stream.of(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
        .flatMap(role -> division.getRaftConf().getAllPeers(role).stream())
        .forEach(peer -> known.putIfAbsent(peer.getId(), -1L));
    // On the leader, this includes a node that is being added.
    return Collections.min(known.values());
  }
}
