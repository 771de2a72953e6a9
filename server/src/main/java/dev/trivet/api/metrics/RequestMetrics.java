package dev.trivet.api.metrics;

import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import io.grpc.MethodDescriptor;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** The request counters of one node. */
public final class RequestMetrics implements MetricSource {
  private final Map<Api, Traffic> apis = new EnumMap<>(Api.class);
  private final Map<String, MethodMetrics> methods = new ConcurrentHashMap<>();
  private final Map<String, S3Operation> s3Operations = new ConcurrentHashMap<>();
  private final Map<String, FrameMetrics> frames = new ConcurrentHashMap<>();
  private final NamedTraffic volumes = new NamedTraffic();
  private final NamedTraffic buckets = new NamedTraffic();

  public RequestMetrics() {
    for (Api api : Api.values()) {
      apis.put(api, new Traffic());
    }
  }

  public Traffic of(Api api) {
    return Objects.requireNonNull(apis.get(api));
  }

  public NamedTraffic volumes() {
    return volumes;
  }

  public NamedTraffic buckets() {
    return buckets;
  }

  /** The counters of an S3 operation. The name must come from a fixed set. */
  public S3Operation s3(String operation) {
    S3Operation known = s3Operations.get(operation);
    return known != null
        ? known
        : s3Operations.computeIfAbsent(operation, _ -> new S3Operation(of(Api.S3), buckets));
  }

  /** The counters of a frame type. The name must come from a fixed set. */
  public FrameMetrics frames(String type) {
    return frames.computeIfAbsent(type, _ -> new FrameMetrics(of(Api.VOLUME), volumes));
  }

  MethodMetrics of(MethodDescriptor<?, ?> method) {
    MethodMetrics known = methods.get(method.getFullMethodName());
    return known != null
        ? known
        : methods.computeIfAbsent(method.getFullMethodName(), _ -> new MethodMetrics(method, this));
  }

  @Override
  public void addTo(MetricsPage page) {
    apis.forEach((api, traffic) -> traffic.totals().addTo(page, "trivet_", "api", api.label()));
    methods.values().forEach(method -> method.addTo(page));
    frames.forEach((type, counters) -> counters.addTo(page, type));
    s3Operations.forEach((name, operation) -> operation.addTo(page, name));
  }
}
