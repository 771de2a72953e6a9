package dev.trivet.bench.apps;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import dev.trivet.bench.ProcessUsage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.cli.AppBenchRow;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures what operations cost the file system: from its processes, and from Trivet's metrics. */
public final class CostMeter {
  private static final int TIMEOUT_MILLIS = 30_000;
  private static final int MILLIS_PER_TICK = 10;
  private static final Pattern SAMPLE = Pattern.compile("(\\w+)(\\{.*})? (\\S+)");
  private static final Pattern COMPILER_THREAD =
      Pattern.compile("\\d+ \\(C[12] Compiler.*\\) (.*)", Pattern.DOTALL);

  private enum Kind {
    SERVER_CPU("CPU ms of the servers"),
    MOUNT_CPU("CPU ms of the mounts"),
    COMPILER_CPU("CPU ms of their JIT compilers"),
    RAFT_ENTRIES("Raft entries"),
    FUSE_REQUESTS("FUSE requests"),
    GRPC_CALLS("gRPC calls"),
    FRAMED_REQUESTS("framed requests");

    private final String label;

    Kind(String label) {
      this.label = label;
    }
  }

  /** The counters at one moment. Each is a sum of named parts, or has one part without a name. */
  static final class Reading {
    private final Map<Kind, Map<String, Double>> counters = new EnumMap<>(Kind.class);

    private Map<String, Double> parts(Kind kind) {
      return counters.computeIfAbsent(kind, _ -> new TreeMap<>());
    }

    /** Adds a node's or a mount's page in Prometheus's text format. */
    void addMetrics(String page) {
      for (String line : page.lines().toList()) {
        Matcher sample = SAMPLE.matcher(line);
        if (!sample.matches()) {
          continue;
        }
        switch (sample.group(1)) {
          case "trivet_log_committed_index" -> {
            // All nodes have the same log.
            parts(Kind.RAFT_ENTRIES).merge("", Double.valueOf(sample.group(3)), Math::max);
            // A node leaves out the methods and types that it has never served.
            var _ = parts(Kind.GRPC_CALLS);
            var _ = parts(Kind.FRAMED_REQUESTS);
          }
          case "trivet_mount_request_duration_seconds_count" ->
              add(Kind.FUSE_REQUESTS, "operation", sample);
          case "grpc_server_started_total" -> add(Kind.GRPC_CALLS, "grpc_method", sample);
          case "trivet_framed_requests_total" -> add(Kind.FRAMED_REQUESTS, "type", sample);
          default -> {}
        }
      }
    }

    private void add(Kind kind, String label, Matcher sample) {
      Matcher part = Pattern.compile("[{,]" + label + "=\"([^\"]*)\"").matcher(sample.group());
      parts(kind)
          .merge(part.find() ? part.group(1) : "", Double.valueOf(sample.group(3)), Double::sum);
    }

    /** Adds a thread's file "stat" of proc(5), if the thread is a compiler of a JVM. */
    void addThread(String owner, String stat) {
      Matcher compiler = COMPILER_THREAD.matcher(stat);
      if (compiler.matches()) {
        List<String> fields = Splitter.on(' ').splitToList(compiler.group(1));
        double ticks = Double.parseDouble(fields.get(11)) + Double.parseDouble(fields.get(12));
        parts(Kind.COMPILER_CPU).merge(owner, ticks * MILLIS_PER_TICK, Double::sum);
      }
    }

    /** A row with the costs since an earlier reading. */
    AppBenchRow.Builder since(Reading start, long operations) {
      AppBenchRow.Builder row = AppBenchRow.newBuilder();
      counters.forEach((kind, parts) -> {
        AppBenchRow.Cost.Builder cost = AppBenchRow.Cost.newBuilder().setName(kind.label);
        parts.forEach((part, value) -> {
          // A sum falls when a compiler's thread ends.
          double each = Math.max(0, value - start.parts(kind).getOrDefault(part, 0.0)) / operations;
          cost.setPerOp(cost.getPerOp() + each);
          if (each > 0 && !part.isEmpty()) {
            cost.putParts(part, each);
          }
        });
        if (kind == Kind.SERVER_CPU || kind == Kind.MOUNT_CPU) {
          row.setServerCpuUsPerOp(row.getServerCpuUsPerOp() + cost.getPerOp() * 1000);
        }
        row.addCosts(cost);
      });
      return row;
    }
  }

  private final List<Long> serverPids;
  private final List<Long> mountPids;
  private final List<URI> pages = new ArrayList<>();

  /**
   * @param addresses the HOST:PORT of each node and mount that serves its metrics without TLS
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if an address has another form
   */
  public CostMeter(List<Long> serverPids, List<Long> mountPids, List<String> addresses) {
    this.mountPids = mountPids.stream().distinct().toList();
    this.serverPids = serverPids.stream().distinct().filter(p -> !mountPids.contains(p)).toList();
    for (String address : addresses) {
      String authority = address.strip().replaceAll("^http://|/(metrics)?$", "");
      if (!authority.matches("([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:]+]):\\d{1,5}")) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "--metrics-from needs HOST:PORT, got '" + address + "'");
      }
      URI page = URI.create("http://" + authority + "/metrics");
      if (!pages.contains(page)) {
        pages.add(page);
      }
    }
  }

  /** Reads the CPU times last, so that they leave out the writing of the metrics. */
  Reading start() throws IOException {
    Reading reading = new Reading();
    readMetrics(reading);
    readProcesses(reading);
    return reading;
  }

  /** A row with the costs of each of the operations since the start. */
  AppBenchRow.Builder since(Reading start, long operations) throws IOException {
    Reading end = new Reading();
    readProcesses(end);
    readMetrics(end);
    return end.since(start, operations);
  }

  private void readMetrics(Reading reading) throws IOException {
    for (URI page : pages) {
      URLConnection connection = page.toURL().openConnection(Proxy.NO_PROXY);
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      connection.setRequestProperty("Connection", "close");
      try (InputStream body = connection.getInputStream()) {
        reading.addMetrics(new String(body.readAllBytes(), UTF_8));
      } catch (IOException e) {
        throw ErrorCode.INVALID_ARGUMENT.exception("cannot read " + page + ": " + e, e);
      }
    }
  }

  private void readProcesses(Reading reading) throws IOException {
    readProcesses(reading, Kind.SERVER_CPU, "servers", serverPids);
    readProcesses(reading, Kind.MOUNT_CPU, "mounts", mountPids);
  }

  private static void readProcesses(Reading reading, Kind kind, String owner, List<Long> pids)
      throws IOException {
    if (!pids.isEmpty()) {
      reading.parts(kind).put("", ProcessUsage.of(pids).cpuMicros() / 1000.0);
    }
    for (long pid : pids) {
      try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
        threads.forEach(thread -> reading.addThread(owner, stat(thread)));
      }
    }
  }

  /** Empty if the thread has just ended. */
  private static String stat(Path thread) {
    try {
      return new String(Files.readAllBytes(thread.resolve("stat")), UTF_8);
    } catch (IOException e) {
      return "";
    }
  }
}
