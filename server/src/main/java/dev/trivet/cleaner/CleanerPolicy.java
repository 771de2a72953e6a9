package dev.trivet.cleaner;

import dev.trivet.state.volumes.index.SpaceIndex;
import java.time.Duration;

/**
 * The cleaner's thresholds and limits.
 *
 * @param quietPeriod a volume that has not changed for this long is at rest
 * @param retryDelay the wait after a failure, and for the sweeper when the disk is nearly full
 * @param delayPerSlice a pass is followed by this much delay for each slice that it read; by ten
 *     times as much if the volume has changed little
 * @param pageRows the slices that one step reads
 * @param windowExtents the slices that are selected from the index at once; about 100 bytes each
 * @param batch the limits of one new extent
 * @param smallExtentBytes extents below this size are merged
 * @param busy applies while a volume is written, when much of its new data will die by itself
 * @param atRest applies otherwise
 */
public record CleanerPolicy(
    Duration quietPeriod,
    Duration retryDelay,
    Duration delayPerSlice,
    int pageRows,
    int windowExtents,
    BatchLimits batch,
    long smallExtentBytes,
    Thresholds busy,
    Thresholds atRest) {

  /** For nodes. */
  public static final CleanerPolicy DEFAULT =
      new CleanerPolicy(
          Duration.ofSeconds(10),
          Duration.ofSeconds(15),
          Duration.ofNanos(20_000),
          4096,
          65_536,
          new BatchLimits(8 << 20, 2 << 20, 512),
          SpaceIndex.SMALL_EXTENT_BYTES,
          new Thresholds(128 << 20, 4096),
          new Thresholds(1 << 20, 16));

  /** For model tests: never waits, moves all that it can, and takes very small steps. */
  public static final CleanerPolicy EAGER =
      new CleanerPolicy(
          Duration.ZERO,
          Duration.ZERO,
          Duration.ZERO,
          8,
          8,
          new BatchLimits(64 << 10, 16 << 10, 16),
          256,
          new Thresholds(1, 2),
          new Thresholds(1, 2));

  Thresholds thresholds(Mode mode) {
    return mode == Mode.BUSY ? busy : atRest;
  }

  /**
   * Whether an extent is worth merging. With more than an eighth of a batch's slices, it cannot get
   * much larger.
   */
  boolean isSmall(long sizeBytes, long slices) {
    return sizeBytes < smallExtentBytes && slices <= batch.slices() / 8;
  }

  /** A new extent ends with the slice that reaches one of these. They bound the time of apply. */
  public record BatchLimits(long bytes, long inlineBytes, int slices) {
    boolean isReachedBy(long batchBytes, long batchInlineBytes, int batchSlices) {
      return batchBytes >= bytes || batchInlineBytes >= inlineBytes || batchSlices >= slices;
    }
  }

  /** How many inline bytes, and how many small extents, a volume needs before they are moved. */
  public record Thresholds(long inlineBytes, int smallExtents) {}
}
