package dev.trivet.cleaner;

import org.jspecify.annotations.Nullable;

/** One volume's turn of the cleaner, in bounded steps. */
interface VolumePass {
  /**
   * How a pass ended.
   *
   * @param slicesRead its cost, which decides how long the volume is left alone
   * @param hasSkipped whether it must be retried later, because an extent could not be read
   * @param isOverBudget whether work is left that the budget did not cover
   */
  record Result(long slicesRead, boolean hasCopied, boolean hasSkipped, boolean isOverBudget) {}

  /** Reads a bounded number of rows and writes at most one extent. Returns null until the end. */
  @Nullable Result step();
}
