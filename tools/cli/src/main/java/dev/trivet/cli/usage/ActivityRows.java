package dev.trivet.cli.usage;

import dev.trivet.proto.cli.ActivityReport;
import dev.trivet.proto.cli.ActivityReport.Row;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.monitor.Activity;
import dev.trivet.proto.monitor.GetHistoryResponse;
import dev.trivet.proto.monitor.NodeHistory;
import dev.trivet.proto.monitor.Sample;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Makes the rows of {@code trivet top}. */
final class ActivityRows {
  private ActivityRows() {}

  /** Adds up each node's mean rates. */
  static ActivityReport of(GetHistoryResponse history, List<VolumeRecord> volumes) {
    Map<String, Row.Builder> byVolume = new TreeMap<>();
    Map<String, Row.Builder> byBucket = new TreeMap<>();
    for (NodeHistory node : history.getNodesList()) {
      for (Sample sample : node.getSamplesList()) {
        add(byVolume, "volume", sample.getVolumesList(), node.getSamplesCount());
        add(byBucket, "bucket", sample.getBucketsList(), node.getSamplesCount());
      }
    }
    for (VolumeRecord volume : volumes) {
      byVolume.computeIfPresent(volume.getName(), (_, row) -> row.addAllUsedBy(usersOf(volume)));
    }
    return ActivityReport.newBuilder()
        .addAllRows(
            Stream.concat(byVolume.values().stream(), byBucket.values().stream())
                .map(Row.Builder::build)
                .sorted(Comparator.comparingDouble(Row::getRequestsPerSecond).reversed())
                .toList())
        .build();
  }

  private static void add(
      Map<String, Row.Builder> rows, String kind, List<Activity> busy, int samples) {
    for (Activity each : busy) {
      Row.Builder row =
          rows.computeIfAbsent(
              each.getName(), name -> Row.newBuilder().setKind(kind).setName(name));
      row.setRequestsPerSecond(row.getRequestsPerSecond() + each.getRequestsPerSecond() / samples)
          .setErrorsPerSecond(row.getErrorsPerSecond() + each.getErrorsPerSecond() / samples)
          .setReadBytesPerSecond(
              row.getReadBytesPerSecond() + each.getReadBytesPerSecond() / samples)
          .setWrittenBytesPerSecond(
              row.getWrittenBytesPerSecond() + each.getWrittenBytesPerSecond() / samples);
    }
  }

  /** Trivet's mounts describe themselves as "HOST, details". */
  private static List<String> usersOf(VolumeRecord volume) {
    List<String> users = new ArrayList<>();
    for (int i = 0; i < volume.getHoldersCount(); i++) {
      List<String> services =
          i >= volume.getMountsCount()
              ? List.of()
              : volume.getMounts(i).getWorkloadsList().stream()
                  .map(
                      each -> each.getService().isEmpty() ? each.getContainer() : each.getService())
                  .toList();
      users.addAll(services.isEmpty() ? List.of(volume.getHolders(i).split(",", 2)[0]) : services);
    }
    return users.stream().distinct().toList();
  }
}
