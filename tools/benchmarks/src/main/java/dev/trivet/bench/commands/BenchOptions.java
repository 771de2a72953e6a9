package dev.trivet.bench.commands;

import com.google.protobuf.Struct;
import com.google.protobuf.util.Values;
import dev.trivet.bench.LeaderOnly;
import dev.trivet.bench.LoadReport;
import dev.trivet.bench.Timing;
import dev.trivet.bench.wire.Access;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.output.Output;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options common to the bench commands: endpoints, duration and output format. */
final class BenchOptions {
  private static final double THOUSAND = 1e3;

  @Mixin private final Output output = new Output();

  // The load generators open their own connections, and share only the credentials.
  @Mixin private final Connection connection = new Connection();

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      converter = Seconds.Fractional.class,
      defaultValue = "10",
      description = "Duration of the measurement in seconds (default: ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--warmup",
      paramLabel = "SECONDS",
      converter = Seconds.Fractional.class,
      defaultValue = "5",
      description = "Warm-up time in seconds, not measured (default: ${DEFAULT-VALUE}).")
  private double warmup;

  @Option(
      names = "--connections",
      paramLabel = "N",
      defaultValue = "1",
      description = "Connections per endpoint (default: ${DEFAULT-VALUE}).")
  private int connections;

  @Option(
      names = "--leader-only",
      description = "Send requests only to the endpoint that is the leader.")
  private boolean isLeaderOnly;

  @Option(
      names = "--pids",
      paramLabel = "PID",
      split = ",",
      description = "Local server processes whose CPU time and memory are reported.")
  private List<Long> pids = List.of();

  List<String> endpoints() {
    return isLeaderOnly
        ? List.of(LeaderOnly.of(connection.endpoints(), connection::connect))
        : connection.endpoints();
  }

  /** Gets a new token, which expires after five idle minutes, or when its JWT does. */
  Access access() {
    return new Access(connection.sslContext(), connection.newToken());
  }

  int connections() {
    return connections;
  }

  Timing timing() {
    return new Timing(duration(warmup), duration(seconds), pids);
  }

  /** How results are shown, for a command that has others than a load report. */
  Output output() {
    return output;
  }

  static Duration duration(double seconds) {
    return Duration.ofMillis(Math.round(seconds * THOUSAND));
  }

  void show(LoadReport report) {
    output.show(() -> json(report), () -> List.of(rate(report.perSecond())), () -> print(report));
  }

  private void print(LoadReport report) {
    output.line(
        String.format(
            Locale.ROOT,
            "%-9s %7s %11s %9s %9s %9s %9s %7s %10s %10s %8s",
            "op",
            "clients",
            "ops/s",
            "p50 ms",
            "p99 ms",
            "p99.9 ms",
            "max ms",
            "errors",
            "cpu us/op",
            "client us",
            "rss MiB"));
    output.line(
        String.format(
            Locale.ROOT,
            "%-9s %7d %11.1f %9.2f %9.2f %9.2f %9.2f %7d %10.1f %10.1f %8.1f",
            report.op(),
            report.clients(),
            report.perSecond(),
            report.p50Millis(),
            report.p99Millis(),
            report.p999Millis(),
            report.maxMillis(),
            report.errors(),
            report.serverCpuMicrosPerOp(),
            report.clientCpuMicrosPerOp(),
            report.serverRssMiB()));
    if (!report.firstError().isEmpty()) {
      output.line("first error: " + report.firstError());
    }
  }

  static Struct json(LoadReport report) {
    return Struct.newBuilder()
        .putFields("op", Values.of(report.op()))
        .putFields("clients", Values.of(report.clients()))
        .putFields("seconds", Values.of(report.seconds()))
        .putFields("operations", Values.of((double) report.operations()))
        .putFields("errors", Values.of((double) report.errors()))
        .putFields("ops_per_second", Values.of(report.perSecond()))
        .putFields("p50_ms", Values.of(report.p50Millis()))
        .putFields("p99_ms", Values.of(report.p99Millis()))
        .putFields("p999_ms", Values.of(report.p999Millis()))
        .putFields("max_ms", Values.of(report.maxMillis()))
        .putFields("server_cpu_us_per_op", Values.of(report.serverCpuMicrosPerOp()))
        .putFields("client_cpu_us_per_op", Values.of(report.clientCpuMicrosPerOp()))
        .putFields("server_rss_mib", Values.of(report.serverRssMiB()))
        .putFields("first_error", Values.of(report.firstError()))
        .build();
  }

  /** Formats operations per second for {@code -o value}. */
  static String rate(double perSecond) {
    return String.format(Locale.ROOT, "%.1f", perSecond);
  }
}
