package dev.trivet.api.monitor;

import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.layout.MemberShare;
import dev.trivet.state.layout.Layout;

/** This node's share of the extents and the cluster's moves, from the last status. Thread-safe. */
final class LayoutMetrics implements MetricSource {
  private static final MemberShare EVERYTHING =
      MemberShare.newBuilder()
          .setPartitions(Layout.PARTITIONS)
          .setTargetPartitions(Layout.PARTITIONS)
          .build();

  private volatile ClusterStatusResponse latest = ClusterStatusResponse.getDefaultInstance();

  void update(ClusterStatusResponse status) {
    latest = status;
  }

  @Override
  public void addTo(MetricsPage page) {
    ClusterStatusResponse status = latest;
    if (status.getAnsweringMember().isEmpty()) {
      return;
    }
    LayoutStatus layout = status.getLayout();
    MemberShare own =
        layout.getMembersList().stream()
            .filter(share -> share.getMember().getName().equals(status.getAnsweringMember()))
            .findFirst()
            .orElse(status.hasLayout() ? MemberShare.getDefaultInstance() : EVERYTHING);
    page.gauge(
        "trivet_cluster_available_bytes",
        "What volumes and blobs may still use in the whole cluster.",
        status.getSpace().getAvailableBytes());
    page.gauge(
        "trivet_layout_partitions",
        "How many of the 256 partitions this node holds.",
        own.getPartitions());
    page.gauge(
        "trivet_layout_target_partitions",
        "How many partitions this node will hold after all moves.",
        own.getTargetPartitions());
    page.gauge(
        "trivet_layout_remaining_moves",
        "Copies of partitions that have yet to move.",
        layout.getMovesLeft());
    page.gauge(
        "trivet_layout_remaining_bytes",
        "The estimated size of the remaining moves.",
        layout.getBytesLeft());
    page.gauge(
        "trivet_layout_remaining_seconds",
        "The estimated time of the remaining moves; 0 if it is unknown.",
        layout.getSecondsLeft());
  }
}
