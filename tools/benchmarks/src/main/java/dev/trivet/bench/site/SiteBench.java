package dev.trivet.bench.site;

import com.google.common.io.Closer;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.bench.Rate;
import dev.trivet.bench.Stopwatch;
import dev.trivet.bench.Workspace;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.cli.SiteBenchRow;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Makes the file calls of a PHP site that has one replica on each mount of a file system. Wrong
 * reads and failed requests are counted and do not end the run, so that file systems with weaker
 * guarantees can be compared.
 */
public final class SiteBench {
  /** The rows, in the order in which they run. */
  private enum Request {
    MIXED,
    PAGE,
    UPLOAD,
    SESSION,
    ERROR_LOG;

    String label() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static Request parse(String label) {
      for (Request request : values()) {
        if (request.label().equalsIgnoreCase(label.strip().replace('_', '-'))) {
          return request;
        }
      }
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' is not a row; choose from %s"
              .formatted(label, Stream.of(values()).map(Request::label).toList()));
    }
  }

  /** The access log stays open on each replica. */
  private record Logs(SiteLog access, List<OutputStream> accessStreams, SiteLog errors) {}

  private final SiteLoad load;
  private final List<Path> replicas;
  private final Site site;
  private final List<Site.Visitor> visitors;

  /** The problems of the running row. */
  @GuardedBy("this") private SiteBenchRow.Builder problems = SiteBenchRow.newBuilder();

  private SiteBench(SiteLoad load, List<Path> replicas) {
    this.load = load;
    this.replicas = replicas;
    this.site = new Site(replicas, load.clients(), problem -> count(1, 0, problem));
    this.visitors = IntStream.range(0, load.clients()).mapToObj(i -> site.new Visitor(i)).toList();
  }

  /**
   * Runs the rows in a new subdirectory, which it removes afterwards, and reports each as it ends.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if a row is unknown or the mounts
   *     show different directories; LOCAL_IO if they cannot be used
   */
  public static void run(SiteLoad load, Consumer<SiteBenchRow> report) throws InterruptedException {
    List<Request> rows =
        load.rows().isEmpty()
            ? List.of(Request.values())
            : load.rows().stream().map(Request::parse).distinct().sorted().toList();
    try (Workspace root = Workspace.in(load.mounts().getFirst())) {
      SiteBench bench = new SiteBench(load, root.through(load.mounts()));
      bench.site.install();
      if (load.warmUp().isPositive()) {
        for (Request row : rows.reversed()) {
          var _ = bench.measure(row, load.warmUp().dividedBy(rows.size()));
        }
      }
      for (Request row : rows) {
        report.accept(bench.measure(row, load.duration()));
      }
    } catch (IOException | UncheckedIOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot measure in " + load.mounts() + ": " + e, e);
    }
  }

  private SiteBenchRow measure(Request row, Duration duration)
      throws IOException, InterruptedException {
    Logs logs = new Logs(SiteLog.create(replicas), new ArrayList<>(), SiteLog.create(replicas));
    Histogram micros = new ConcurrentHistogram(3);
    Rate rate;
    try (Closer streams = Closer.create()) {
      for (int i = 0; i < replicas.size(); i++) {
        logs.accessStreams().add(streams.register(logs.access().open(i)));
      }
      Stopwatch.Step request =
          (thread, _) -> {
            long began = System.nanoTime();
            try {
              serve(row, visitors.get(thread), logs);
              micros.recordValue(Math.ceilDiv(System.nanoTime() - began, 1000));
            } catch (IOException e) {
              count(0, 1, e.toString());
            }
          };
      rate = new Stopwatch(load.pids()).during(duration, visitors.size(), request);
    }
    long wrongLines = logs.access().wrongLines() + logs.errors().wrongLines();
    if (wrongLines > 0) {
      count(wrongLines, 0, wrongLines + " lines of the logs are missing, torn or repeated");
    }
    return result(row, rate, micros);
  }

  private static void serve(Request row, Site.Visitor visitor, Logs logs) throws IOException {
    int replica = visitor.nextReplica();
    boolean isMixed = row == Request.MIXED;
    if (row == Request.PAGE || isMixed) {
      visitor.renderPage();
      logs.access().append(logs.accessStreams().get(replica));
    }
    if (row == Request.SESSION || (isMixed && visitor.isOneIn(10))) {
      visitor.updateSession();
    }
    if (isMixed && visitor.isOneIn(20)) {
      visitor.replaceCacheFile();
    }
    if (row == Request.UPLOAD || (isMixed && visitor.isOneIn(50))) {
      visitor.upload();
    }
    if (row == Request.ERROR_LOG || (isMixed && visitor.isOneIn(50))) {
      logs.errors().appendAndClose(replica);
    }
  }

  private synchronized void count(long wrongReads, long failedRequests, String problem) {
    problems.setWrongReads(problems.getWrongReads() + wrongReads);
    problems.setFailedRequests(problems.getFailedRequests() + failedRequests);
    if (problems.getFirstProblem().isEmpty()) {
      problems.setFirstProblem(problem);
    }
  }

  private synchronized SiteBenchRow result(Request row, Rate rate, Histogram micros)
      throws IOException {
    SiteBenchRow.Builder result = problems;
    problems = SiteBenchRow.newBuilder();
    long served = micros.getTotalCount();
    if (served == 0) {
      throw new IOException("every request failed: " + result.getFirstProblem());
    }
    if (!load.pids().isEmpty()) {
      result.setServerCpuUsPerOp(rate.cpuMicros());
    }
    return result
        .setRow(row.label())
        .setRequestsPerSecond(rate.perSecond() * served / (served + result.getFailedRequests()))
        .setP50Ms(micros.getValueAtPercentile(50) / 1000.0)
        .setP99Ms(micros.getValueAtPercentile(99) / 1000.0)
        .build();
  }
}
