package dev.trivet.backup;

import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.common.ByteRanges;
import dev.trivet.common.LostRanges;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.ExtentRanges;
import dev.trivet.proto.backup.ExtentSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The bytes that a backup could not read from the cluster. With these, another attempt saves all
 * files and blobs that only share an extent with them. Thread-safe.
 */
final class ClusterDamage {
  /** A node's limit. Further extents count as lost entirely. */
  private static final int MAX_EXTENTS = 4096;

  /** Keeps the request small. Further ranges of an extent are joined with the last of these. */
  private static final int MAX_RANGES = 32;

  private final BackupCalls calls;
  private final Map<ExtentSize, ByteRanges> known = new ConcurrentHashMap<>();

  /** The extents that failed in this attempt, and whether an excerpt of each did. */
  private final Map<ExtentSize, Boolean> failed = new ConcurrentHashMap<>();

  ClusterDamage(BackupCalls calls) {
    this.calls = calls;
  }

  synchronized void noteFailed(ExtentSize extent, boolean wasExcerpt) {
    if (known.size() + failed.size() < MAX_EXTENTS) {
      var _ = failed.merge(extent, wasExcerpt, Boolean::logicalOr);
    }
  }

  boolean isLost(ExtentSize extent, long offset, long length) {
    return known.getOrDefault(extent, ByteRanges.NONE).overlaps(offset, length);
  }

  /** Searches the extents that failed, and returns whether another attempt could save more. */
  boolean locate() {
    AtomicBoolean isWorthRetrying = new AtomicBoolean();
    Workers.forEach(
        List.copyOf(failed.keySet()),
        extent -> {
          ByteRanges lost = search(extent);
          known.put(extent, lost);
          // In place of an excerpt, the repository may have the whole extent from an earlier time.
          if (Boolean.TRUE.equals(failed.remove(extent))
              || !lost.covers(0, extent.getSizeBytes())) {
            isWorthRetrying.set(true);
          }
        });
    return isWorthRetrying.get();
  }

  private ByteRanges search(ExtentSize extent) {
    long sizeBytes = extent.getSizeBytes();
    ByteRanges lost =
        BackupCalls.retrying(() ->
            LostRanges.find(
                sizeBytes,
                (offset, length, received) ->
                    calls.probeExtent(extent.getId(), offset, length, received)));
    if (lost.count() <= MAX_RANGES) {
      return lost;
    }
    List<Long> bounds = new ArrayList<>(lost.bounds().subList(0, 2 * MAX_RANGES - 1));
    bounds.add(lost.bounds().getLast());
    return ByteRanges.ofBounds(bounds);
  }

  List<ExtentRanges> ranges() {
    return known.entrySet().stream()
        .map(each ->
            ExtentRanges.newBuilder()
                .setExtent(each.getKey())
                .addAllBounds(each.getValue().bounds())
                .build())
        .toList();
  }
}
