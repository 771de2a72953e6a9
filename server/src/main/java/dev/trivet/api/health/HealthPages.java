package dev.trivet.api.health;

import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpHandler;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.errors.ErrorCode;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.Counter;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * A node's health endpoints.
 *
 * <ul>
 *   <li>{@code /livez}: the process responds.
 *   <li>{@code /readyz}: it could serve a linearizable read now. With {@code data=true}, it also
 *       has no extent left to copy, so that another node may stop.
 *   <li>{@code /health}: it could serve such a read, in the format of etcd.
 *   <li>{@code /version}: etcd's API version, and Trivet's own.
 *   <li>{@code /metrics}: metrics for Prometheus.
 * </ul>
 */
public final class HealthPages {
  private static final long BARRIER_SECONDS = 1;

  private final CommandLog log;
  private final Store store;
  private final LongSupplier extentsToCopy;

  private HealthPages(CommandLog log, Store store, LongSupplier extentsToCopy) {
    this.log = log;
    this.store = store;
    this.extentsToCopy = extentsToCopy;
  }

  /**
   * Handlers by path. Only a node that can count the extents it has yet to copy passes {@code
   * data=true}.
   */
  public static Map<String, HttpHandler> handlers(
      CommandLog log,
      Store store,
      LongSupplier extentsToCopy,
      HttpHandler metrics,
      String etcdVersion,
      String version) {
    HealthPages pages = new HealthPages(log, store, extentsToCopy);
    String versions =
        "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"trivet\":\"%s\"}"
            .formatted(etcdVersion, etcdVersion.replaceFirst("\\.[0-9]+$", ".0"), version);
    return Map.of(
        "/livez",
        _ -> HttpReply.text(200, "ok\n"),
        "/readyz",
        pages::ready,
        "/health",
        pages::health,
        "/version",
        _ -> HttpReply.json(200, versions),
        "/metrics",
        metrics);
  }

  private HttpReply ready(HttpCall call) throws InterruptedException {
    // The barrier comes first: this node may not have applied the clearing of an alarm yet.
    String notRead = whyNot();
    String reason = isAny(Counter.CORRUPT_ALARMS) ? ErrorCode.CORRUPT.text() : notRead;
    if (reason.isEmpty()
        && ("&" + call.query() + "&").contains("&data=true&")
        && extentsToCopy.getAsLong() > 0) {
      reason = "still copying data";
    }
    return reason.isEmpty()
        ? HttpReply.text(200, "ok\n")
        : HttpReply.text(503, "not ready: " + reason + "\n");
  }

  /**
   * As in etcd, {@code serializable=true} checks only the process, and {@code exclude=NOSPACE} or
   * {@code exclude=CORRUPT} ignores that alarm.
   */
  private HttpReply health(HttpCall call) throws InterruptedException {
    String query = "&" + call.query() + "&";
    boolean isReadable = query.contains("&serializable=true&") || whyNot().isEmpty();
    if (!query.contains("&exclude=NOSPACE&") && isAny(Counter.SPACE_ALARMS)) {
      return HttpReply.json(503, "{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}");
    }
    if (!query.contains("&exclude=CORRUPT&") && isAny(Counter.CORRUPT_ALARMS)) {
      return HttpReply.json(503, "{\"health\":\"false\",\"reason\":\"ALARM CORRUPT\"}");
    }
    return isReadable
        ? HttpReply.json(200, "{\"health\":\"true\",\"reason\":\"\"}")
        : HttpReply.json(503, "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}");
  }

  private boolean isAny(Counter alarms) {
    try (ReadView view = store.view()) {
      return alarms.in(view) > 0;
    }
  }

  /** Empty when a linearizable read could be served. */
  private String whyNot() throws InterruptedException {
    try {
      log.readBarrier().get(BARRIER_SECONDS, TimeUnit.SECONDS);
      return "";
    } catch (ExecutionException e) {
      return String.valueOf(e.getCause() == null ? e.getMessage() : e.getCause().getMessage());
    } catch (TimeoutException _) {
      return "no read barrier within " + BARRIER_SECONDS + " s";
    }
  }
}
