package dev.trivet.api.monitor;

import dev.trivet.api.metrics.RequestMetrics;
import dev.trivet.api.metrics.Traffic;
import dev.trivet.api.services.SurvivalCheck;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.services.ServiceCheck;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.index.SpaceTotals;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.DoubleStream;

/**
 * Sizes, quotas and traffic of volumes and buckets. The totals cover all of them. Only the oldest
 * get series of their own, so that creating one never ends the series of another.
 */
final class StorageMetrics {
  private static final int MAX_BUCKETS = 10_000;

  private final RequestMetrics requests;

  StorageMetrics(RequestMetrics requests) {
    this.requests = requests;
  }

  /** Adds the metrics, naming at most so many volumes and as many buckets. */
  void addTo(MetricsPage page, Rows rows, int nameLimit) {
    addVolumes(page, rows, nameLimit);
    addBuckets(page, ObjectQueries.buckets(rows, MAX_BUCKETS), nameLimit);
    addPacks(page, rows);
  }

  private static void addPacks(MetricsPage page, Rows rows) {
    List<SpaceTotals> all = new ArrayList<>();
    SpaceTotals.forEach(
        rows, SmallObjects.FIRST_VOLUME, MAX_BUCKETS, (_, totals) -> all.add(totals));
    page.gauge(
        "trivet_buckets_unpacked_bytes",
        "Small objects in the store that wait to be packed.",
        all.stream().mapToLong(SpaceTotals::inlineBytes).sum());
    page.gauge(
        "trivet_buckets_dead_bytes",
        "Deleted objects that packs still hold.",
        all.stream().mapToLong(SpaceTotals::deadBytes).sum());
  }

  private void addVolumes(MetricsPage page, Rows rows, int nameLimit) {
    List<VolumeRecord> all = VolumeQueries.volumes(rows);
    page.gauge("trivet_volumes", "Volumes, without those in the trash.", all.size());
    page.gauge(
        "trivet_volumes_used_bytes",
        "Space that all volumes use.",
        all.stream().mapToLong(StorageMetrics::usedBytes).sum());
    page.gauge(
        "trivet_volumes_dead_bytes",
        "Overwritten data that the cleaner's last passes left on disk.",
        all.stream().mapToLong(VolumeRecord::getDeadBytes).sum());
    page.gauge(
        "trivet_volumes_snapshot_bytes",
        "Data that only snapshots hold.",
        all.stream().mapToLong(VolumeRecord::getSnapshotBytes).sum());
    addQuotaRatio(
        page, "volume", all.stream().mapToDouble(v -> ratio(usedBytes(v), v.getQuotaBytes())));
    if (all.stream().anyMatch(VolumeRecord::getSpares)) {
      List<ServiceCheck> services =
          SurvivalCheck.of(rows, all, null, System.currentTimeMillis()).getServicesList().stream()
              .filter(ServiceCheck::hasSpares)
              .toList();
      services.stream()
          .mapToInt(service -> service.getSpares().getReadyCount())
          .min()
          .ifPresent(fewest ->
              page.gauge(
                  "trivet_services_fewest_spares",
                  "The ready spares of the service with spares that has the fewest.",
                  fewest));
      services.stream().limit(nameLimit).forEach(service -> addSpares(page, service));
    }
    all.stream()
        .sorted(Comparator.comparingLong(VolumeRecord::getId))
        .limit(nameLimit)
        .forEach(volume -> addVolume(page, rows, volume));
  }

  private void addVolume(MetricsPage page, Rows rows, VolumeRecord volume) {
    String[] name = {"volume", volume.getName()};
    page.gauge(
        "trivet_volume_used_bytes",
        "Space that counts against the quota.",
        usedBytes(volume),
        name);
    page.gauge("trivet_volume_quota_bytes", "The quota, or 0.", volume.getQuotaBytes(), name);
    page.gauge("trivet_volume_inodes", "Files and directories.", volume.getInodeCount(), name);
    List<SessionRecord> mounts = VolumeQueries.mounts(rows, volume);
    long lapsed = mounts.stream().filter(each -> each.getLease().getLapsedMillis() != 0).count();
    page.gauge(
        "trivet_volume_mounted",
        "1 while it has a mount that has not lapsed.",
        mounts.size() > lapsed,
        name);
    page.gauge("trivet_volume_lapsed_mounts", "Mounts whose lease has run out.", lapsed, name);

    Traffic traffic = requests.volumes().byName().get(volume.getName());
    if (traffic != null) {
      traffic.totals().addTo(page, "trivet_volume_", name);
    }
  }

  private static void addSpares(MetricsPage page, ServiceCheck service) {
    page.gauge(
        "trivet_service_spares",
        "Servers on which a spare of the service is ready.",
        service.getSpares().getReadyCount(),
        "service",
        service.getName());
    if (!service.getSpares().getHolder().isEmpty()) {
      page.gauge(
          "trivet_service_holder",
          "1 for the server that has the volumes of a service with spares.",
          1,
          "service",
          service.getName(),
          "server",
          service.getSpares().getHolder());
    }
  }

  private void addBuckets(MetricsPage page, List<BucketRecord> all, int nameLimit) {
    page.gauge("trivet_buckets", "Buckets.", all.size());
    page.gauge(
        "trivet_buckets_used_bytes",
        "Space that all buckets use.",
        all.stream().mapToLong(StorageMetrics::usedBytes).sum());
    addQuotaRatio(
        page, "bucket", all.stream().mapToDouble(b -> ratio(usedBytes(b), b.getQuotaBytes())));
    all.stream()
        .sorted(Comparator.comparingLong(BucketRecord::getCreatedMillis))
        .limit(nameLimit)
        .forEach(bucket -> addBucket(page, bucket));
  }

  private void addBucket(MetricsPage page, BucketRecord bucket) {
    String[] name = {"bucket", bucket.getName()};
    page.gauge(
        "trivet_bucket_used_bytes",
        "Space that counts against the quota.",
        usedBytes(bucket),
        name);
    page.gauge("trivet_bucket_quota_bytes", "The quota, or 0.", bucket.getQuotaBytes(), name);
    page.gauge("trivet_bucket_objects", "Current objects.", bucket.getObjectCount(), name);
    Traffic traffic = requests.buckets().byName().get(bucket.getName());
    if (traffic != null) {
      traffic.totals().addTo(page, "trivet_bucket_", name);
    }
  }

  private static void addQuotaRatio(MetricsPage page, String kind, DoubleStream ratios) {
    page.gauge(
        "trivet_quota_max_used_ratio",
        "The largest share of a quota that is in use.",
        ratios.max().orElse(0),
        "kind",
        kind);
  }

  private static double ratio(long usedBytes, long quotaBytes) {
    return quotaBytes <= 0 ? 0 : (double) usedBytes / (double) quotaBytes;
  }

  private static long usedBytes(VolumeRecord volume) {
    return FileLimits.countedBytes(volume.getUsedBytes(), volume.getInodeCount());
  }

  private static long usedBytes(BucketRecord bucket) {
    return bucket.getSizeBytes() + bucket.getOldVersionBytes() + bucket.getUploadBytes();
  }
}
