package dev.trivet.metrics;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Counts durations in fixed buckets. Recording is two atomic additions, without locks or
 * allocation, and is never held up by a reader. Thread-safe.
 */
public final class LatencyHistogram {
  /** Inclusive upper bounds. One more bucket holds all that is longer. */
  private static final long[] BOUNDS_MICROS = {
    100,
    250,
    500,
    1_000,
    2_500,
    5_000,
    10_000,
    25_000,
    50_000,
    100_000,
    250_000,
    500_000,
    1_000_000,
    2_500_000,
    5_000_000,
    10_000_000
  };

  private static final int BUCKETS = BOUNDS_MICROS.length + 1;

  /** The count of each bucket, then the sum of all durations in microseconds. */
  private final AtomicLongArray cells = new AtomicLongArray(BUCKETS + 1);

  /** Creates an empty histogram. */
  public LatencyHistogram() {}

  /** Counts one duration. */
  public void record(long nanos) {
    long micros = Math.max(0, nanos + 500) / 1000;
    int bucket = 0;
    while (bucket < BOUNDS_MICROS.length && micros > BOUNDS_MICROS[bucket]) {
      bucket++;
    }
    cells.incrementAndGet(bucket);
    cells.addAndGet(BUCKETS, micros);
  }

  /** The counts so far. The sum may miss durations that are being recorded. */
  public Snapshot snapshot() {
    long[] copy = new long[BUCKETS + 1];
    Arrays.setAll(copy, cells::get);
    return new Snapshot(copy);
  }

  /** Immutable counts of a histogram. */
  public static final class Snapshot {
    public static final Snapshot EMPTY = new Snapshot(new long[BUCKETS + 1]);

    private final long[] cells;

    private Snapshot(long[] cells) {
      this.cells = cells;
    }

    /** The durations that were recorded since an earlier snapshot. */
    public Snapshot minus(Snapshot earlier) {
      long[] difference = new long[cells.length];
      Arrays.setAll(difference, i -> cells[i] - earlier.cells[i]);
      return new Snapshot(difference);
    }

    public long count() {
      return Arrays.stream(cells, 0, BUCKETS).sum();
    }

    /** Interpolates within a bucket, as PromQL does. Returns 0 if the snapshot is empty. */
    public double quantileSeconds(double quantile) {
      double rank = quantile * (double) count();
      double lowerMicros = 0;
      for (int i = 0; i < BOUNDS_MICROS.length && rank > 0; i++) {
        double upperMicros = (double) BOUNDS_MICROS[i];
        double inBucket = (double) cells[i];
        if (rank <= inBucket) {
          return (lowerMicros + (upperMicros - lowerMicros) * rank / inBucket) / 1e6;
        }
        rank -= inBucket;
        lowerMicros = upperMicros;
      }
      return lowerMicros / 1e6;
    }

    long[] counts() {
      return Arrays.copyOf(cells, BUCKETS);
    }

    double sumSeconds() {
      return (double) cells[BUCKETS] / 1e6;
    }

    static double[] upperBoundsSeconds() {
      double[] bounds = new double[BUCKETS];
      Arrays.setAll(
          bounds,
          i ->
              i < BOUNDS_MICROS.length
                  ? (double) BOUNDS_MICROS[i] / 1e6
                  : Double.POSITIVE_INFINITY);
      return bounds;
    }
  }
}
