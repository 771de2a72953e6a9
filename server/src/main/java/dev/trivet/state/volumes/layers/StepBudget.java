package dev.trivet.state.volumes.layers;

/**
 * Bounds a command or a step of background work. A new budget is never spent, so each step makes
 * progress.
 */
public final class StepBudget {
  /** These rows cost several look-ups each, and the apply thread must stay responsive. */
  private static final int MAX_ROWS = 1024;

  private static final long MAX_BYTES = 4 << 20;

  private final long maxRows;
  private final long maxBytes;
  private long rows;
  private long bytes;

  public StepBudget(int maxRows) {
    this(Math.clamp(maxRows, 1, MAX_ROWS), MAX_BYTES);
  }

  private StepBudget(long maxRows, long maxBytes) {
    this.maxRows = maxRows;
    this.maxBytes = maxBytes;
  }

  public static StepBudget of(int maxRows, long maxBytes) {
    return new StepBudget(maxRows, maxBytes);
  }

  public static StepBudget unlimited() {
    return new StepBudget(Long.MAX_VALUE, Long.MAX_VALUE);
  }

  /** Counts rows whose values were not read. */
  public void spendRows(int count) {
    rows += count;
  }

  /** Ends the step. */
  public void spendAll() {
    rows = maxRows;
  }

  /** Counts one row. */
  public void spend(int valueBytes) {
    rows++;
    bytes += valueBytes;
  }

  public boolean isSpent() {
    return rows >= maxRows || bytes >= maxBytes;
  }

  public int spentRows() {
    return Math.toIntExact(rows);
  }

  public long spentBytes() {
    return bytes;
  }
}
