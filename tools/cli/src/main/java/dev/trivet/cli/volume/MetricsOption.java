package dev.trivet.cli.volume;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.HostAndPort;
import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.client.Endpoints;
import dev.trivet.errors.ErrorCode;
import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.metrics.ProcessMetrics;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Option;

/** The option {@code --metrics}, and the HTTP server that it starts. */
final class MetricsOption implements CommandScoped {
  @Option(
      names = "--metrics",
      paramLabel = "HOST:PORT",
      description =
          "Serve Prometheus metrics at this address, without TLS or a login. They show volume names"
              + " (default: off).")
  private String address = "";

  /** A running endpoint, or none if the option is not given. */
  static final class Endpoint implements AutoCloseable {
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
    private static final int WARN_AFTER_ATTEMPTS = 30;

    private final List<MetricSource> sources =
        new CopyOnWriteArrayList<>(List.of(ProcessMetrics::addTo));
    private @Nullable HttpServer server;
    private boolean isClosed;

    private synchronized void bind(HostAndPort local) throws IOException {
      if (!isClosed) {
        InetSocketAddress address = new InetSocketAddress(local.getHost(), local.getPort());
        // HttpServer leaks its socket if it cannot bind, so the address is tried without it.
        try (ServerSocket probe = new ServerSocket()) {
          probe.bind(address);
        }
        HttpServer bound = HttpServer.create(address, 0);
        bound.createContext("/", this::respond);
        bound.setExecutor(task -> Thread.ofVirtual().name("metrics").start(task));
        bound.start();
        server = bound;
      }
    }

    private void bindWhenFree(HostAndPort local) {
      for (int attempt = 1; ; attempt++) {
        try {
          bind(local);
          return;
        } catch (IOException e) {
          if (attempt == WARN_AFTER_ATTEMPTS) {
            LoggerFactory.getLogger(MetricsOption.class)
                .warn("cannot serve metrics at {} yet: {}", local, e.getMessage());
          }
          Uninterruptibles.sleepUninterruptibly(RETRY_INTERVAL);
        }
      }
    }

    void add(MetricSource source) {
      sources.add(source);
    }

    private void respond(HttpExchange exchange) throws IOException {
      try (exchange) {
        if (!exchange.getRequestURI().getPath().equals("/metrics")) {
          exchange.sendResponseHeaders(404, -1);
        } else if (!exchange.getRequestMethod().equals("GET")) {
          exchange.sendResponseHeaders(405, -1);
        } else {
          byte[] page = MetricsPage.render(sources).getBytes(UTF_8);
          exchange.getResponseHeaders().set("Content-Type", MetricsPage.CONTENT_TYPE);
          exchange.sendResponseHeaders(200, page.length);
          exchange.getResponseBody().write(page);
        }
      }
    }

    @Override
    public synchronized void close() {
      isClosed = true;
      if (server != null) {
        server.stop(0);
      }
    }
  }

  /** Call it before mounting, so that a bad address leaves nothing mounted. */
  Endpoint start() {
    Endpoint endpoint = new Endpoint();
    HostAndPort local = parse();
    if (local != null) {
      try {
        endpoint.bind(local);
      } catch (IOException e) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "cannot serve metrics at " + local + ": " + e.getMessage(), e);
      }
    }
    return endpoint;
  }

  /** As {@link #start}, but retries in the background while another process has the address. */
  Endpoint startWhenFree() {
    Endpoint endpoint = new Endpoint();
    HostAndPort local = parse();
    if (local != null) {
      Thread.ofVirtual().name("metrics-start").start(() -> endpoint.bindWhenFree(local));
    }
    return endpoint;
  }

  /** Rejects a malformed address without binding it. */
  void validate() {
    var _ = parse();
  }

  private @Nullable HostAndPort parse() {
    List<String> given = Endpoints.parse(List.of(address)).addresses();
    if (given.size() > 1 || Endpoints.parse(List.of(address)).scheme().equals("https://")) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--metrics takes one HOST:PORT, got " + address);
    }
    return given.isEmpty() ? null : HostAndPort.fromString(given.getFirst());
  }
}
