package dev.trivet.extents.placement;

/**
 * The space for extents on one disk or in the cluster.
 *
 * @param totalBytes 0 if it cannot be measured
 * @param aboveSoftLimit free bytes; negative below the limit
 * @param aboveHardLimit likewise
 */
public record ExtentCapacity(long totalBytes, long aboveSoftLimit, long aboveHardLimit) {
  private static final long NEARLY_FULL_BYTES = 64L << 20;

  /** Whether writers have stopped at the soft limit, or are about to. */
  public boolean isNearlyFull() {
    return aboveSoftLimit < NEARLY_FULL_BYTES;
  }
}
