package dev.trivet.api.monitor;

import dev.trivet.extents.DiskSpace;
import dev.trivet.metrics.MetricSource;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.proto.monitor.Sample;
import java.util.List;

/** The space on this node's disk, and how long it will last. */
record DiskMetrics(DiskSpace disk, RecentActivity recent) implements MetricSource {
  /** Ten minutes. A trend over less says more about one upload than about the next hours. */
  private static final int MIN_SAMPLES = 120;

  @Override
  public void addTo(MetricsPage page) {
    DiskSpace.Usage usage = disk.usage();
    if (usage.totalBytes() == 0) {
      return;
    }
    long available = Math.max(0, usage.aboveSoftLimit());
    page.gauge("trivet_disk_size_bytes", "Size of the data disk.", usage.totalBytes());
    page.gauge("trivet_disk_free_bytes", "Free space on the data disk.", usage.freeBytes());
    page.gauge(
        "trivet_disk_inodes",
        "Inodes of the data disk; 0 without a limit.",
        usage.inodes().total());
    page.gauge("trivet_disk_free_inodes", "Free inodes of the data disk.", usage.inodes().free());
    page.gauge(
        "trivet_disk_available_bytes",
        "Free space that volumes and blobs may still use.",
        available);
    page.gauge(
        "trivet_disk_time_to_full_seconds",
        "Time until no space is available, at the last hour's rate.",
        secondsToFull(available, recent.samples(0)));
  }

  /** Extrapolates the least-squares line through the free space. Infinite unless that falls. */
  static double secondsToFull(long availableBytes, List<Sample> samples) {
    if (availableBytes == 0) {
      return 0;
    }
    if (samples.size() < MIN_SAMPLES) {
      return Double.POSITIVE_INFINITY;
    }
    double meanMillis = samples.stream().mapToLong(Sample::getTimeMillis).average().orElseThrow();
    long firstBytes = samples.getFirst().getDiskFreeBytes();
    double covariance = 0;
    double variance = 0;
    for (Sample sample : samples) {
      double seconds = ((double) sample.getTimeMillis() - meanMillis) / 1000;
      covariance += seconds * (double) (firstBytes - sample.getDiskFreeBytes());
      variance += seconds * seconds;
    }
    double bytesPerSecond = covariance / variance;
    return bytesPerSecond > 0 ? (double) availableBytes / bytesPerSecond : Double.POSITIVE_INFINITY;
  }
}
