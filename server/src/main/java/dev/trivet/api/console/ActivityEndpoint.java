package dev.trivet.api.console;

import dev.trivet.api.gateway.GatewayMethod;
import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpListener;
import dev.trivet.api.port.http.HttpResponseStream;
import dev.trivet.proto.console.ActivitySeries;
import dev.trivet.proto.monitor.Activity;
import dev.trivet.proto.monitor.GetHistoryResponse;
import dev.trivet.proto.monitor.NodeHistory;
import dev.trivet.proto.monitor.Sample;
import io.grpc.Context;
import io.grpc.Metadata;
import java.util.Map;
import java.util.TreeMap;

/**
 * Calls GetHistory and adds up its samples, which as JSON could take tens of megabytes. The query
 * parameter {@code volume} restricts the points to one volume.
 */
record ActivityEndpoint(GatewayMethod getHistory) implements Endpoint {
  @Override
  public HttpListener begin(HttpCall call, Metadata credentials, HttpResponseStream http) {
    String volume = new QueryParameters(call).get("volume");
    return getHistory.start(
        credentials,
        getHistory.jsonRequests(),
        call.body(),
        new Replies.Unary(history -> Replies.json(reduce((GetHistoryResponse) history, volume))),
        http,
        Context.ROOT.withCancellation());
  }

  /**
   * @param volume empty for the activity of all APIs
   */
  static ActivitySeries reduce(GetHistoryResponse history, String volume) {
    Map<Long, Activity.Builder> points = new TreeMap<>();
    Map<String, Float> volumeRates = new TreeMap<>();
    for (NodeHistory node : history.getNodesList()) {
      for (Sample sample : node.getSamplesList()) {
        Activity.Builder sum =
            points.computeIfAbsent(sample.getTimeMillis(), _ -> Activity.newBuilder());
        if (volume.isEmpty()) {
          sample.getApisList().forEach(api -> add(sum, api));
        }
        for (Activity busy : sample.getVolumesList()) {
          volumeRates.merge(busy.getName(), busy.getRequestsPerSecond(), Float::sum);
          if (busy.getName().equals(volume)) {
            add(sum, busy);
          }
        }
      }
    }
    ActivitySeries.Builder series = ActivitySeries.newBuilder();
    points.forEach((time, sum) -> series.addPointsBuilder().setTimeMillis(time).setActivity(sum));
    volumeRates.forEach((name, rates) ->
        series.addVolumesBuilder().setName(name).setRequestsPerSecond(rates / points.size()));
    return series.build();
  }

  private static void add(Activity.Builder sum, Activity part) {
    float requests = sum.getRequestsPerSecond() + part.getRequestsPerSecond();
    float weight = requests > 0 ? part.getRequestsPerSecond() / requests : 0;
    sum.setRequestsPerSecond(requests)
        .setErrorsPerSecond(sum.getErrorsPerSecond() + part.getErrorsPerSecond())
        .setP50Seconds(sum.getP50Seconds() * (1 - weight) + part.getP50Seconds() * weight)
        .setP99Seconds(Math.max(sum.getP99Seconds(), part.getP99Seconds()))
        .setReadBytesPerSecond(sum.getReadBytesPerSecond() + part.getReadBytesPerSecond())
        .setWrittenBytesPerSecond(sum.getWrittenBytesPerSecond() + part.getWrittenBytesPerSecond());
  }
}
