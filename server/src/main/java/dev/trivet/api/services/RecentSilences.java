package dev.trivet.api.services;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.services.SilenceReport;
import dev.trivet.proto.services.SilenceReports;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** The servers that each swarm manager has lately reported as silent. Thread-safe. */
final class RecentSilences {
  /** A manager repeats its report every second while a server is silent. */
  static final Duration VALID = Duration.ofMillis(2_500);

  private static final int MAX_MANAGERS = 100;
  private static final int MAX_BYTES = 8 << 10;

  private record Entry(SilenceReport report, long receivedNanos) {}

  private final LongSupplier nanoTime;

  @GuardedBy("this") private final Map<String, Entry> byManager = new HashMap<>();

  RecentSilences(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Replaces the manager's report, and returns those of the others. */
  synchronized SilenceReports exchange(SilenceReport report) {
    if (report.getServerId().isEmpty() || report.getSerializedSize() > MAX_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a report of silent servers needs its server's id, and has at most 8 KiB");
    }
    long now = nanoTime.getAsLong();
    byManager.values().removeIf(entry -> now - entry.receivedNanos() > VALID.toNanos());
    byManager.remove(report.getServerId());
    if (byManager.size() >= MAX_MANAGERS) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception(
          MAX_MANAGERS + " managers report silent servers, which is the limit");
    }
    SilenceReports.Builder reports = SilenceReports.newBuilder();
    byManager.values().forEach(entry -> reports.addOthers(entry.report()));
    if (report.getSilentMillisCount() > 0) {
      byManager.put(report.getServerId(), new Entry(report, now));
    }
    return reports.build();
  }
}
