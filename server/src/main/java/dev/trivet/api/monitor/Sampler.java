package dev.trivet.api.monitor;

import dev.trivet.api.metrics.Api;
import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.api.metrics.Traffic;
import dev.trivet.extents.DiskSpace;
import dev.trivet.proto.monitor.Activity;
import dev.trivet.proto.monitor.Sample;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Turns the request counters into rates, one sample for each interval. Confined to one thread. */
final class Sampler {
  static final long INTERVAL_MILLIS = 5000;
  private static final int MAX_NAMES = 20;

  private final RequestMetrics requests;
  private final Map<String, Traffic> apis = new HashMap<>();
  private Map<Traffic, Traffic.Totals> previous = Map.of();
  private long previousNanos;

  Sampler(RequestMetrics requests, long nowNanos) {
    this.requests = requests;
    this.previousNanos = nowNanos;
    for (Api api : Api.values()) {
      apis.put(api.label(), requests.of(api));
    }
  }

  /** The activity since the previous sample. */
  Sample sample(long timeMillis, long nowNanos, DiskSpace.Usage disk) {
    float seconds = Math.max(1, nowNanos - previousNanos) / 1e9f;
    Map<Traffic, Traffic.Totals> current = new HashMap<>();
    Sample sample =
        Sample.newBuilder()
            .setTimeMillis(timeMillis)
            .addAllApis(busiest(apis, seconds, current))
            .addAllVolumes(busiest(requests.volumes().byName(), seconds, current))
            .addAllBuckets(busiest(requests.buckets().byName(), seconds, current))
            .setDiskTotalBytes(disk.totalBytes())
            .setDiskFreeBytes(disk.freeBytes())
            .build();
    previous = current;
    previousNanos = nowNanos;
    return sample;
  }

  private List<Activity> busiest(
      Map<String, Traffic> all, float seconds, Map<Traffic, Traffic.Totals> current) {
    List<Activity> active = new ArrayList<>();
    all.forEach((name, traffic) -> {
      Traffic.Totals totals = traffic.totals();
      current.put(traffic, totals);
      Traffic.Totals change = totals.minus(previous.getOrDefault(traffic, Traffic.Totals.NONE));
      if (!change.isIdle()) {
        active.add(activity(name, change, seconds));
      }
    });
    active.sort(Comparator.comparingDouble(Activity::getRequestsPerSecond).reversed());
    return active.subList(0, Math.min(active.size(), MAX_NAMES));
  }

  private static Activity activity(String name, Traffic.Totals change, float seconds) {
    return Activity.newBuilder()
        .setName(name)
        .setRequestsPerSecond((float) change.requests() / seconds)
        .setErrorsPerSecond((float) change.errors() / seconds)
        .setP50Seconds((float) change.latency().quantileSeconds(0.5))
        .setP99Seconds((float) change.latency().quantileSeconds(0.99))
        .setReadBytesPerSecond((float) change.sentBytes() / seconds)
        .setWrittenBytesPerSecond((float) change.receivedBytes() / seconds)
        .build();
  }
}
