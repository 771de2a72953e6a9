package dev.trivet.extents.io;

/**
 * The inodes of a file system. Each extent takes one, so they can run out before the bytes do.
 *
 * <p>Scarce inodes are converted to bytes, so that every rule for a full disk applies to them too.
 * The thresholds are in steps of 1,024 inodes, or of 1/32 of all if that is less: the soft limit is
 * at four steps, the hard limit at two, and keys are rejected below half a step.
 *
 * @param total 0 if the file system has no fixed number, or cannot be measured
 */
public record Inodes(long total, long free) {
  public static final Inodes UNLIMITED = new Inodes(0, 0);

  private static final int MAX_STEP = 1024;
  private static final int MIN_STEPS = 32;
  private static final int HARD_LIMIT_STEPS = 2;
  private static final int SOFT_LIMIT_STEPS = 4;
  private static final int SCARCE_STEPS = 8;

  /** Whether so few are left that they limit the free space. */
  public boolean areScarce() {
    return total > 0 && free < SCARCE_STEPS * step();
  }

  /** Whether the store and the log need all that are left. */
  public boolean areExhausted() {
    return total > 0 && 2 * free < step();
  }

  /** The free bytes of a disk that is equally close to these limits. */
  public long asFreeBytes(long hardLimitBytes, long softLimitBytes) {
    if (!areScarce()) {
      return Long.MAX_VALUE;
    }
    if (free < step()) {
      // This stops the cleaner too, which may otherwise write below the hard limit.
      return 0;
    }
    long stepBytes = (softLimitBytes - hardLimitBytes) / (SOFT_LIMIT_STEPS - HARD_LIMIT_STEPS);
    return hardLimitBytes + (free - HARD_LIMIT_STEPS * step()) * stepBytes / step();
  }

  private long step() {
    return Math.clamp(total / MIN_STEPS, 1, MAX_STEP);
  }
}
