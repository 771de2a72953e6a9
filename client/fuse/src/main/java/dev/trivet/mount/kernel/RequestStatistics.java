package dev.trivet.mount.kernel;

import dev.trivet.errors.Errno;
import dev.trivet.metrics.LatencyHistogram;
import dev.trivet.metrics.MetricsPage;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** Counts and times the kernel's requests to one mount. Thread-safe, without locks. */
public final class RequestStatistics {
  private enum Operation {
    READ,
    WRITE,
    FSYNC,
    /** Creating, removing and renaming. */
    NAMESPACE,
    OTHER
  }

  private final LatencyHistogram[] latencies = new LatencyHistogram[Operation.values().length];
  private final AtomicLong readBytes = new AtomicLong();
  private final AtomicLong writtenBytes = new AtomicLong();
  private final AtomicLong ioErrors = new AtomicLong();
  private final AtomicLong spaceErrors = new AtomicLong();

  RequestStatistics() {
    Arrays.setAll(latencies, _ -> new LatencyHistogram());
  }

  /** Counts a completed request. */
  @SuppressWarnings("EnumOrdinal") // An index that never leaves this class.
  void record(Request request, long nanos) {
    Operation operation = operationOf(request.opcode());
    latencies[operation.ordinal()].record(nanos);
    switch (request.sentErrno()) {
      case 0 -> {
        if (operation == Operation.READ) {
          readBytes.addAndGet(request.sentBytes());
        } else if (operation == Operation.WRITE) {
          writtenBytes.addAndGet(request.writeSize());
        }
      }
      case Errno.EIO -> ioErrors.incrementAndGet();
      case Errno.ENOSPC -> spaceErrors.incrementAndGet();
      default -> {}
    }
  }

  private static Operation operationOf(int opcode) {
    return switch (opcode) {
      case Opcode.READ -> Operation.READ;
      case Opcode.WRITE -> Operation.WRITE;
      case Opcode.FSYNC, Opcode.FSYNCDIR -> Operation.FSYNC;
      default -> Opcode.changesNames(opcode) ? Operation.NAMESPACE : Operation.OTHER;
    };
  }

  @SuppressWarnings("EnumOrdinal") // As above.
  public void addTo(MetricsPage page, String volume) {
    for (Operation operation : Operation.values()) {
      page.histogram(
          "trivet_mount_request_duration_seconds",
          "Latency of the kernel's requests.",
          latencies[operation.ordinal()].snapshot(),
          "volume",
          volume,
          "operation",
          operation.name().toLowerCase(Locale.ROOT));
    }
    page.counter("trivet_mount_read_bytes_total", "Bytes read.", readBytes.get(), "volume", volume);
    page.counter(
        "trivet_mount_written_bytes_total", "Bytes written.", writtenBytes.get(), "volume", volume);
    Map.of("io", ioErrors, "no_space", spaceErrors)
        .forEach((error, count) ->
            page.counter(
                "trivet_mount_errors_total",
                "Requests that failed with EIO, or with ENOSPC.",
                count.get(),
                "volume",
                volume,
                "error",
                error));
  }
}
