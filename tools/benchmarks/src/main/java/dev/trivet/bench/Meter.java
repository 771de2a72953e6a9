package dev.trivet.bench;

import org.HdrHistogram.Histogram;

/** Counts responses. Confined to one thread while it counts. */
final class Meter {
  private static final int SIGNIFICANT_DIGITS = 3;

  private final Histogram latencies = new Histogram(SIGNIFICANT_DIGITS);
  private long errors;
  private String firstError = "";
  private boolean isCounting;
  private long fromNanos;
  private double seconds;

  void completed(long nanos) {
    if (isCounting) {
      latencies.recordValue(Math.max(0, nanos));
    }
  }

  void failed(String why) {
    if (isCounting) {
      errors++;
    }
    if (firstError.isEmpty()) {
      firstError = why;
    }
  }

  /** Discards earlier responses. */
  void start() {
    latencies.reset();
    errors = 0;
    isCounting = true;
    fromNanos = System.nanoTime();
  }

  void stop() {
    isCounting = false;
    seconds = (System.nanoTime() - fromNanos) / 1e9;
  }

  /** Adds the responses that another has counted. */
  void add(Meter other) {
    latencies.add(other.latencies);
    errors += other.errors;
    firstError = firstError.isEmpty() ? other.firstError : firstError;
  }

  /** In nanoseconds. */
  Histogram latencies() {
    return latencies;
  }

  /** From the start to the stop. */
  double seconds() {
    return seconds;
  }

  long errors() {
    return errors;
  }

  /** Empty if there was none. */
  String firstError() {
    return firstError;
  }
}
