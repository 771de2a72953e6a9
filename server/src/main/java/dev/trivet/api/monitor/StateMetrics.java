package dev.trivet.api.monitor;

import dev.trivet.api.admin.NodeReportService;
import dev.trivet.api.etcd.MaintenanceService;
import dev.trivet.common.BackupTimes;
import dev.trivet.common.ScheduleNames;
import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.peer.Member;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.replicate.Leadership;
import dev.trivet.state.alarms.SpaceAlarms;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.List;

/** The state of the log and the store, under Trivet's names and under etcd's. */
record StateMetrics(Monitoring.Sources node) implements MetricSource {
  @Override
  public void addTo(MetricsPage page) {
    page.gauge(
        "trivet_node_info",
        "Always 1. Its labels identify the node.",
        1,
        "node",
        node.peers().self().name(),
        "cluster_id",
        node.clusterId(),
        "version",
        NodeReportService.version());
    page.gauge(
        "etcd_server_version",
        "Always 1. Its label is the version of the etcd API.",
        1,
        "server_version",
        MaintenanceService.ETCD_VERSION);
    addLog(page);
    addStore(page);
    page.gauge("trivet_watches", "Watchers on this node.", node.hub().watchCount());
    page.gauge(
        "trivet_missing_extents",
        "Extents that this node has yet to fetch.",
        node.extents().missingCount());
    page.gauge(
        "trivet_damaged_extents",
        "Local copies that failed a checksum and are not yet repaired.",
        node.extents().damagedCount());
  }

  private void addLog(MetricsPage page) {
    long applied = Math.max(0, node.log().appliedIndex());
    long committed = Math.max(applied, node.log().committedIndex());
    String appliedHelp = "The last entry applied.";
    page.gauge("trivet_log_applied_index", appliedHelp, applied);
    page.counter("etcd_server_proposals_applied_total", appliedHelp, applied);
    String committedHelp = "The last entry known to be committed.";
    page.gauge("trivet_log_committed_index", committedHelp, committed);
    page.counter("etcd_server_proposals_committed_total", committedHelp, committed);

    Leadership leadership = node.log().leadership();
    page.gauge("trivet_term", "The highest Raft term that this node knows.", leadership.term());
    for (String prefix : List.of("trivet_", "etcd_server_")) {
      page.gauge(prefix + "is_leader", "1 on the leader.", leadership.isSelf());
      page.gauge(
          prefix + "has_leader", "1 if this node knows a leader.", leadership.leader() != null);
    }
    page.gauge("etcd_server_is_learner", "1 on a learner.", !node.peers().isSelfVoter());
    page.gauge(
        "trivet_voters",
        "Members that vote.",
        node.membership().members().stream()
            .filter(member -> member.role() == Member.Role.VOTER)
            .count());
  }

  private void addStore(MetricsPage page) {
    Store.Size size = node.store().size();
    String totalHelp = "Size of the store.";
    page.gauge("trivet_store_bytes", totalHelp, size.total());
    page.gauge("etcd_mvcc_db_total_size_in_bytes", totalHelp, size.total());
    String liveHelp = "Estimated size of the store without deleted data.";
    page.gauge("trivet_store_live_bytes", liveHelp, size.live());
    page.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", liveHelp, size.live());
    // Rules written for etcd divide by the quota, so it must not be 0.
    long room = Math.max(0, node.disk().usage().freeBytes() - node.disk().usage().reserveBytes());
    page.gauge(
        "etcd_server_quota_backend_bytes",
        "The store's quota, or without one the size to which it can grow.",
        node.quotaBytes() > 0 ? node.quotaBytes() : size.total() + room);
    try (ReadView view = node.store().view()) {
      page.gauge("trivet_feature_level", "The cluster's feature level.", FeatureLevel.in(view));
      page.gauge(
          "etcd_debugging_mvcc_current_revision",
          "The revision of the keys.",
          Counter.REVISION.in(view));
      page.gauge(
          "etcd_debugging_mvcc_compact_revision",
          "The revision of the last compaction.",
          Counter.COMPACTED_REVISION.in(view));
      addJournals(page, Journals.unclosed(view));
      addBackups(page, BackupRuns.status(view));
      page.gauge(
          "trivet_standby_backup_time_seconds",
          "When the backup that this standby holds was taken, since the Unix epoch; otherwise 0.",
          StandbyState.isActive(view) ? StandbyState.status(view, 0).getTakenMillis() / 1000 : 0);
      for (SpaceAlarms.Kind kind : SpaceAlarms.Kind.values()) {
        page.gauge(
            "trivet_alarms",
            "Members that have this alarm.",
            SpaceAlarms.members(view, kind).size(),
            "alarm",
            ClusterEvents.name(kind));
      }
    }
  }

  private static void addJournals(MetricsPage page, List<JournalRecord> unclosed) {
    long open =
        unclosed.stream().filter(each -> each.getState() == JournalRecord.State.OPEN).count();
    String help = "Journals of volumes that are not closed.";
    page.gauge("trivet_journals", help, open, "state", "open");
    page.gauge("trivet_journals", help, unclosed.size() - open, "state", "sealed");
  }

  private static void addBackups(MetricsPage page, BackupStatus backups) {
    page.gauge("trivet_backups_running", "Backups in progress.", backups.getRunning());
    page.gauge(
        "trivet_backup_failed",
        "1 if the last backup failed.",
        ScheduleNames.allIn(backups).stream()
            .anyMatch(each -> !each.getLast().getError().isEmpty()));
    if (backups.hasLastSuccess()) {
      page.gauge(
          "trivet_backup_success_time_seconds",
          "When the last successful backup was taken, since the Unix epoch.",
          BackupTimes.takenMillis(backups.getLastSuccess()) / 1000);
    }
  }
}
