package dev.trivet.bench.commands;

import com.google.protobuf.util.Values;
import dev.trivet.bench.LoadReport;
import dev.trivet.bench.S3Bench;
import dev.trivet.bench.S3Bench.Operation;
import dev.trivet.bench.S3Load;
import dev.trivet.bench.Timing;
import dev.trivet.cli.options.S3KeyOptions;
import dev.trivet.cli.options.Seconds;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.errors.ErrorCode;
import dev.trivet.s3client.S3Endpoint;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "s3",
    footer = "Example: trivet bench s3 http://127.0.0.1:9000 --size 64MiB --clients 1",
    description = "Measure PUT and GET of any S3 server.")
final class BenchS3Command implements Callable<Integer> {
  private static final double MIB = 1 << 20;
  private static final long DEFAULT_TOTAL_BYTES = 256 << 20;
  private static final int DEFAULT_OBJECTS = 1024;

  @Mixin private final Output output = new Output();
  @Mixin private final S3KeyOptions key = new S3KeyOptions();

  @Parameters(
      paramLabel = "URL",
      arity = "1..*",
      split = ",",
      description = "The S3 endpoints, which the clients use round-robin.")
  private List<String> endpoints = List.of();

  @Option(
      names = "--op",
      paramLabel = "OPERATION",
      split = ",",
      defaultValue = "put,get",
      description = "What to measure, in order (default: ${DEFAULT-VALUE}).")
  private List<String> operations = List.of();

  @Option(
      names = "--bucket",
      paramLabel = "BUCKET",
      defaultValue = "bench",
      description = "Created if it is missing (default: ${DEFAULT-VALUE}).")
  private String bucket = "";

  @Option(
      names = "--size",
      paramLabel = "SIZE",
      defaultValue = "4KiB",
      description = "Of each object (default: ${DEFAULT-VALUE}).")
  private String size = "";

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "16",
      description = "Connections, each with one request in flight (default: ${DEFAULT-VALUE}).")
  private int clients;

  @Option(
      names = "--objects",
      paramLabel = "N",
      description =
          "The number of keys. Default: 1024, or what fits in 256 MiB, but one for each client.")
  private @Nullable Integer objects;

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      converter = Seconds.Fractional.class,
      defaultValue = "10",
      description = "Measured time of each operation (default: ${DEFAULT-VALUE}).")
  private double seconds;

  @Option(
      names = "--warmup",
      paramLabel = "SECONDS",
      converter = Seconds.Fractional.class,
      defaultValue = "5",
      description = "Unmeasured time before it (default: ${DEFAULT-VALUE}).")
  private double warmup;

  @Option(
      names = "--pids",
      paramLabel = "PID",
      split = ",",
      description = "Local server processes whose CPU time and memory to report.")
  private List<Long> pids = List.of();

  @Override
  public Integer call() {
    List<Operation> chosen = operations.stream().map(BenchS3Command::operation).toList();
    S3Load load = load();
    Table table =
        new Table(
            "OP",
            "CLIENTS",
            "OPS/S",
            "MIB/S",
            "P50 MS",
            "P99 MS",
            "ERRORS",
            "SERVER CPU US/OP",
            "CLIENT CPU US/OP");
    try (S3Bench bench = new S3Bench(load, key.signer())) {
      bench.prepare();
      for (Operation operation : chosen) {
        show(bench.measure(operation), load, table);
      }
      if (!output.isJson() && !output.isValue()) {
        table.print(output);
      }
    }
    return 0;
  }

  private S3Load load() {
    long sizeBytes = ByteSize.parse(size);
    long fitting = Math.min(DEFAULT_OBJECTS, DEFAULT_TOTAL_BYTES / Math.max(1, sizeBytes));
    return new S3Load(
        endpoints.stream().map(S3Endpoint::parse).toList(),
        bucket,
        sizeBytes,
        clients,
        objects != null ? objects : Math.max(clients, (int) fitting),
        new Timing(BenchOptions.duration(warmup), BenchOptions.duration(seconds), pids));
  }

  private void show(LoadReport report, S3Load load, Table table) {
    double mibPerSecond = report.perSecond() * (load.sizeBytes() / MIB);
    output.show(
        () ->
            BenchOptions.json(report).toBuilder()
                .putFields("size_bytes", Values.of((double) load.sizeBytes()))
                .putFields("mib_per_second", Values.of(mibPerSecond)),
        () -> List.of(BenchOptions.rate(report.perSecond())),
        () ->
            table.row(
                report.op(),
                report.clients(),
                BenchOptions.rate(report.perSecond()),
                BenchOptions.rate(mibPerSecond),
                BenchOptions.rate(report.p50Millis()),
                BenchOptions.rate(report.p99Millis()),
                report.errors(),
                Math.round(report.serverCpuMicrosPerOp()),
                Math.round(report.clientCpuMicrosPerOp())));
    if (!report.firstError().isEmpty()) {
      output.hint("first error of " + report.op() + ": " + report.firstError());
    }
  }

  private static Operation operation(String name) {
    return switch (name.strip().toLowerCase(Locale.ROOT)) {
      case "put" -> Operation.PUT;
      case "get" -> Operation.GET;
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception("--op is put or get: got '" + name + "'");
    };
  }
}
