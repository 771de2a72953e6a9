package dev.trivet.api.metrics;

import dev.trivet.metrics.MetricsPage;
import io.grpc.Status;
import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the framed requests of one type, also as traffic of the volume API and of their volumes.
 */
public final class FrameMetrics {
  private final Traffic api;
  private final NamedTraffic volumes;
  private final LongAdder requests = new LongAdder();

  FrameMetrics(Traffic api, NamedTraffic volumes) {
    this.api = api;
    this.volumes = volumes;
  }

  /**
   * Records a completed request.
   *
   * @param volume empty if it is not known
   */
  public void record(
      String volume, Status.Code code, long nanos, int receivedBytes, int sentBytes) {
    requests.increment();
    for (Traffic traffic : Arrays.asList(api, volumes.of(volume, code == Status.Code.OK))) {
      if (traffic != null) {
        traffic.completed(nanos, MethodMetrics.isServerError(code));
        traffic.received(receivedBytes);
        traffic.sent(sentBytes);
      }
    }
  }

  void addTo(MetricsPage page, String type) {
    page.counter(
        "trivet_framed_requests_total",
        "Completed requests on framed connections.",
        requests.sum(),
        "type",
        type);
  }
}
