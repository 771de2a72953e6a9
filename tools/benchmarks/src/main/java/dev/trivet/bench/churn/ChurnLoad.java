package dev.trivet.bench.churn;

import dev.trivet.bench.Timing;
import dev.trivet.errors.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The parameters of a churn run.
 *
 * @param endpoints each "host:port"; everything is spread over them evenly
 * @param connections to each endpoint
 * @param objects that are there at a time, at least as many as writers
 * @param valueSizeBytes of each value, 0 to 1 MiB
 * @param writers each with its own share of the objects and one transaction in flight
 * @param writesPerSecond of all writers; 0: the next as soon as a response arrives
 * @param watchers of all objects, 0 and more
 * @param listsPerMinute one at a time; 0: none
 * @param compactEvery the interval; each compacts to the revision of one interval ago
 * @param progressEvery how often each watcher requests its progress; zero: it waits for
 *     notifications
 * @param sampleEvery how often a row is reported
 * @param directories the servers' data directories, on this machine; may be empty
 * @param timing when to count, and whose memory to read
 */
public record ChurnLoad(
    List<String> endpoints,
    int connections,
    int objects,
    int valueSizeBytes,
    int writers,
    int writesPerSecond,
    int watchers,
    int listsPerMinute,
    Duration compactEvery,
    Duration progressEvery,
    Duration sampleEvery,
    List<Path> directories,
    Timing timing) {
  private static final int LARGEST_VALUE_BYTES = 1 << 20;
  private static final int FEWEST_SAMPLES_OF_GROWTH = 4;

  /** Checks the ranges; throws INVALID_ARGUMENT. */
  public ChurnLoad {
    endpoints = List.copyOf(endpoints);
    directories = List.copyOf(directories);
    require(
        !endpoints.isEmpty() && connections >= 1,
        "%d endpoints with %d connections each, at least 1 is needed"
            .formatted(endpoints.size(), connections));
    require(
        writers >= 1 && objects >= writers,
        "%d writers of %d objects: at least 1 is needed, and an object for each"
            .formatted(writers, objects));
    require(
        valueSizeBytes >= 0 && valueSizeBytes <= LARGEST_VALUE_BYTES,
        "values of %d bytes, allowed is 0 to %d".formatted(valueSizeBytes, LARGEST_VALUE_BYTES));
    require(
        writesPerSecond >= 0 && watchers >= 0 && listsPerMinute >= 0,
        "%d writes per second, %d watchers, %d lists per minute: none may be negative"
            .formatted(writesPerSecond, watchers, listsPerMinute));
    require(
        compactEvery.isPositive() && sampleEvery.isPositive() && !progressEvery.isNegative(),
        "compaction every %s, progress every %s, a sample every %s: only progress may be zero"
            .formatted(compactEvery, progressEvery, sampleEvery));
  }

  /** How many samples a run has, evenly spaced. */
  long samples() {
    return Math.max(1, timing.measured().dividedBy(sampleEvery));
  }

  /** Throws INVALID_ARGUMENT if a run could not determine whether disk or memory use grows. */
  public void requireGrowth() {
    require(
        !directories.isEmpty() || !timing.pids().isEmpty(),
        "--max-growth needs --data-dir or --pids");
    require(
        samples() >= FEWEST_SAMPLES_OF_GROWTH,
        "%s with a sample every %s gives %d samples; measuring growth needs at least %d"
            .formatted(timing.measured(), sampleEvery, samples(), FEWEST_SAMPLES_OF_GROWTH));
  }

  private static void require(boolean holds, String message) {
    if (!holds) {
      throw ErrorCode.INVALID_ARGUMENT.exception(message);
    }
  }
}
