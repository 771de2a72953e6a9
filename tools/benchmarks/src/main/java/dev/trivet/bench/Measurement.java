package dev.trivet.bench;

import dev.trivet.bench.wire.WireClient;
import dev.trivet.errors.ErrorCode;
import java.util.List;
import org.HdrHistogram.Histogram;

/** Measures a running load for a period. */
final class Measurement {
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double BYTES_PER_MIB = 1 << 20;

  private final List<Long> pids;
  private final Usage before;

  /** Starts measuring these servers and this process, until {@link #end}. */
  Measurement(List<Long> pids) {
    this.pids = pids;
    this.before = Usage.of(pids);
  }

  /** The resource usage of the servers and of this process. */
  private record Usage(ProcessUsage servers, ProcessUsage own) {
    static Usage of(List<Long> pids) {
      return new Usage(
          ProcessUsage.of(pids), ProcessUsage.of(List.of(ProcessHandle.current().pid())));
    }
  }

  /**
   * Blocks until it is over.
   *
   * @throws dev.trivet.errors.TrivetException UNREACHABLE if nothing succeeded
   */
  static LoadReport take(String op, int clients, Timing timing, WireClient wire, Meter meter)
      throws InterruptedException {
    Thread.sleep(timing.warmup());
    Measurement measurement = new Measurement(timing.pids());
    wire.execute(meter::start);
    Thread.sleep(timing.measured());
    wire.execute(meter::stop);
    return measurement.end(op, clients, meter);
  }

  /**
   * Returns the results of a meter that has stopped.
   *
   * @throws dev.trivet.errors.TrivetException UNREACHABLE if nothing succeeded
   */
  LoadReport end(String op, int clients, Meter meter) {
    Histogram latencies = meter.latencies();
    double seconds = meter.seconds();
    Usage after = Usage.of(pids);
    long operations = latencies.getTotalCount();
    if (operations == 0) {
      throw ErrorCode.UNREACHABLE.exception(
          "nothing succeeded in " + seconds + " s: " + meter.firstError());
    }
    return new LoadReport(
        op,
        clients,
        seconds,
        operations,
        meter.errors(),
        operations / seconds,
        latencies.getValueAtPercentile(50) / NANOS_PER_MILLI,
        latencies.getValueAtPercentile(99) / NANOS_PER_MILLI,
        latencies.getValueAtPercentile(99.9) / NANOS_PER_MILLI,
        latencies.getMaxValue() / NANOS_PER_MILLI,
        (double) (after.servers.cpuMicros() - before.servers.cpuMicros()) / operations,
        (double) (after.own.cpuMicros() - before.own.cpuMicros()) / operations,
        after.servers.residentBytes() / BYTES_PER_MIB,
        meter.firstError());
  }
}
