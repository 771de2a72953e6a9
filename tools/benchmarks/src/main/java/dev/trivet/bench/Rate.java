package dev.trivet.bench;

import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The result of a row.
 *
 * @param cpuMicros the CPU time that the observed processes used per operation
 * @param commits null unless the row times each commit
 */
public record Rate(double perSecond, double cpuMicros, @Nullable Latency commits) {
  public record Latency(double p50Millis, double p99Millis) {}

  public Rate(double perSecond, double cpuMicros) {
    this(perSecond, cpuMicros, null);
  }

  /** Adds the percentiles of at least one commit's duration. */
  public Rate withCommits(LongStream micros) {
    long[] sorted = micros.sorted().toArray();
    return new Rate(perSecond, cpuMicros, new Latency(millisAt(50, sorted), millisAt(99, sorted)));
  }

  private static double millisAt(long percentile, long[] sortedMicros) {
    return sortedMicros[(int) Math.ceilDiv(percentile * sortedMicros.length, 100) - 1] / 1000.0;
  }

  /** The same, if each measured step consisted of this many operations. */
  public Rate times(long operations) {
    return new Rate(perSecond * operations, cpuMicros / operations, commits);
  }
}
