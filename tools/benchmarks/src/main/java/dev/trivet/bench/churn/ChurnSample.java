package dev.trivet.bench.churn;

/**
 * The activity since the previous sample, the current sizes, and the failures so far.
 *
 * @param seconds since counting began
 * @param writesPerSecond transactions that succeeded
 * @param p50Millis half of the writes took at most this long, in milliseconds
 * @param lists that completed
 * @param listsBegunAgain because their revision was compacted while they ran
 * @param events delivered, to all watchers together
 * @param compactions that succeeded
 * @param diskMiB of all directories; 0 if none
 * @param largestDiskMiB of the largest directory
 * @param serverRssMiB resident memory of the watched processes; 0 if none
 * @param failures calls that did not succeed, since the run began
 * @param violations responses that broke a guarantee, since the run began
 */
public record ChurnSample(
    double seconds,
    double writesPerSecond,
    double p50Millis,
    double p99Millis,
    long lists,
    long listsBegunAgain,
    long events,
    long compactions,
    double diskMiB,
    double largestDiskMiB,
    double serverRssMiB,
    long failures,
    long violations) {}
