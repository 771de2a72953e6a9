package dev.trivet.api.health;

import dev.trivet.api.services.SurvivalCheck;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.services.ServicesCheck;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.standby.StandbyState;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.webhooks.WebhookRows;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.List;

/** The verdict's findings that follow from the stored rows, and not from the members' reports. */
public final class StateFindings {
  private static final int BUCKETS_PER_PAGE = 1000;

  private StateFindings() {}

  /**
   * Those that stop an application come first.
   *
   * @param unusableAccessKeys how many were created under another secret file than this node's
   */
  public static List<Finding> of(
      Rows rows, Viewer viewer, long unusableAccessKeys, long nowMillis) {
    List<VolumeRecord> volumes = VolumeQueries.volumes(rows);
    List<Finding> findings = new ArrayList<>();
    // A standby accepts no writes, and its data comes from the backups.
    boolean isStandby = StandbyState.isActive(rows);
    if (!isStandby) {
      if (Counter.REVISION.in(rows) == 0) {
        findings.add(unfinishedRestore());
      }
      findings.addAll(ofQuotas(rows, volumes, viewer));
      findings.addAll(SnapshotFindings.of(volumes, viewer, nowMillis));
    }
    if (unusableAccessKeys > 0) {
      findings.add(unusableAccessKeys(unusableAccessKeys));
    }
    ServicesCheck services = SurvivalCheck.of(rows, volumes, null, nowMillis);
    findings.addAll(ServiceFindings.ofEvictions(services, viewer, nowMillis));
    findings.addAll(ServiceFindings.of(services, viewer));
    findings.addAll(DrillFindings.of(services.getDrillsList(), viewer));
    findings.addAll(MappedConflicts.findings(volumes, viewer::nameOf));
    findings.addAll(WebhookFindings.of(WebhookRows.active(rows), nowMillis));
    if (!isStandby) {
      findings.addAll(BackupFindings.ofRecords(rows));
      BackupSites.finding(rows).ifPresent(findings::add);
    }
    return findings;
  }

  private static List<Finding> ofQuotas(Rows rows, List<VolumeRecord> volumes, Viewer viewer) {
    QuotaFindings quotas = new QuotaFindings(viewer);
    volumes.forEach(quotas::add);
    List<BucketRecord> page = ObjectQueries.buckets(rows, BUCKETS_PER_PAGE);
    while (!page.isEmpty()) {
      page.forEach(quotas::add);
      page = ObjectQueries.buckets(rows, page.getLast().getName(), _ -> true, BUCKETS_PER_PAGE);
    }
    return quotas.findings();
  }

  private static Finding unfinishedRestore() {
    return Findings.critical(
        Kind.RESTORE_UNFINISHED,
        "A restore has not finished, so reads and writes fail",
        "wait for it, or if it was interrupted, run the same command again");
  }

  private static Finding unusableAccessKeys(long count) {
    return Findings.warning(
        Kind.ACCESS_KEYS_UNUSABLE,
        (count == 1 ? "An access key needs" : count + " access keys need")
            + " another secret file than this node has, so S3 requests fail",
        "start the nodes with their former secret file, or replace the keys that 'trivet access-key ls' shows as wrong-secret");
  }
}
