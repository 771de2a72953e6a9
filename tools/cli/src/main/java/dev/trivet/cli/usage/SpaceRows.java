package dev.trivet.cli.usage;

import dev.trivet.proto.cli.SpaceReport.Row;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.monitor.NodeDiagnostics;
import java.util.List;
import java.util.function.ToLongFunction;

/** Makes the rows of {@code trivet df}. */
final class SpaceRows {
  private SpaceRows() {}

  static Row of(VolumeRecord volume) {
    boolean isRemoved = volume.getRemovedMillis() != 0;
    return totalled(
        Row.newBuilder()
            .setKind(isRemoved ? "trash" : "volume")
            .setName(volume.getName())
            .setCurrentBytes(volume.getUsedBytes())
            .setSnapshotBytes(volume.getSnapshotBytes())
            .setDeadBytes(volume.getDeadBytes())
            .setQuotaBytes(volume.getQuotaBytes()));
  }

  static Row of(BucketRecord bucket) {
    return totalled(
        Row.newBuilder()
            .setKind("bucket")
            .setName(bucket.getName())
            .setCurrentBytes(bucket.getSizeBytes())
            .setOldVersionBytes(bucket.getOldVersionBytes())
            .setUploadBytes(bucket.getUploadBytes())
            .setDeadBytes(bucket.getDeadBytes())
            .setQuotaBytes(bucket.getQuotaBytes()));
  }

  /** The store and the log, each of the node on which it is largest. */
  static List<Row> of(List<NodeDiagnostics> nodes) {
    return List.of(
        largest("store", nodes, NodeDiagnostics::getStoreBytes),
        largest("log", nodes, NodeDiagnostics::getLogBytes));
  }

  /** One row without a quota that stands for all of these. */
  static Row sum(String name, List<Row> rows) {
    return Row.newBuilder()
        .setName(name)
        .setTotalBytes(sum(rows, Row::getTotalBytes))
        .setCurrentBytes(sum(rows, Row::getCurrentBytes))
        .setSnapshotBytes(sum(rows, Row::getSnapshotBytes))
        .setOldVersionBytes(sum(rows, Row::getOldVersionBytes))
        .setUploadBytes(sum(rows, Row::getUploadBytes))
        .setDeadBytes(sum(rows, Row::getDeadBytes))
        .build();
  }

  private static long sum(List<Row> rows, ToLongFunction<Row> column) {
    return rows.stream().mapToLong(column).sum();
  }

  private static Row largest(
      String kind, List<NodeDiagnostics> nodes, ToLongFunction<NodeDiagnostics> bytes) {
    return Row.newBuilder()
        .setKind(kind)
        .setTotalBytes(nodes.stream().mapToLong(bytes).max().orElse(0))
        .build();
  }

  private static Row totalled(Row.Builder row) {
    return row.setTotalBytes(
            row.getCurrentBytes()
                + row.getSnapshotBytes()
                + row.getOldVersionBytes()
                + row.getUploadBytes()
                + row.getDeadBytes())
        .build();
  }
}
