package dev.trivet.bench.mount;

/**
 * The result of a row.
 *
 * @param cpuMicros the CPU time that the observed processes used per operation
 */
record Rate(double perSecond, double cpuMicros) {
  /** The same, if each measured step consisted of this many operations. */
  Rate times(int operations) {
    return new Rate(perSecond * operations, cpuMicros / operations);
  }
}
