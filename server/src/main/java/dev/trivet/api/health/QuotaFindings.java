package dev.trivet.api.health;

import dev.trivet.posix.FileLimits;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Finding.Kind;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Collects the verdict's findings about volumes and buckets at or near their quota. They are only
 * warnings, because any user can set a quota, and it stops only that user's application.
 */
final class QuotaFindings {
  /** The threshold of the alert {@code TrivetQuotaNearlyUsed} is a tenth too. */
  private static final int LOW_PARTS = 10;

  // A write that does not fit is rejected, so a full volume or bucket keeps some room.
  private static final int FULL_PARTS = 100;
  private static final long FULL_BYTES = 64L << 20;

  /** Further ones appear when these have room again. */
  private static final int MAX_FINDINGS = 10;

  /** The name is empty if the caller may not know it. */
  private record Use(String kind, String name, long usedBytes, long quotaBytes) {
    double fraction() {
      return (double) usedBytes / quotaBytes;
    }

    boolean isFull() {
      return quotaBytes - usedBytes <= Math.min(quotaBytes / FULL_PARTS, FULL_BYTES);
    }
  }

  private final Viewer viewer;

  /** The fullest first. */
  private final List<Use> fullest = new ArrayList<>();

  QuotaFindings(Viewer viewer) {
    this.viewer = viewer;
  }

  /** A quota of 0 is none, and one that is negative as a signed number is never reached. */
  static boolean isNear(long usedBytes, long quotaBytes) {
    return quotaBytes > 0 && quotaBytes - usedBytes <= quotaBytes / LOW_PARTS;
  }

  void add(VolumeRecord volume) {
    long used = FileLimits.countedBytes(volume.getUsedBytes(), volume.getInodeCount());
    if (isNear(used, volume.getQuotaBytes())) {
      keep(new Use("volume", viewer.nameOf(volume), used, volume.getQuotaBytes()));
    }
  }

  void add(BucketRecord bucket) {
    long used = bucket.getSizeBytes() + bucket.getOldVersionBytes() + bucket.getUploadBytes();
    if (isNear(used, bucket.getQuotaBytes())) {
      keep(new Use("bucket", viewer.nameOf(bucket), used, bucket.getQuotaBytes()));
    }
  }

  private void keep(Use use) {
    fullest.add(use);
    fullest.sort(Comparator.comparing(Use::isFull).thenComparingDouble(Use::fraction).reversed());
    if (fullest.size() > MAX_FINDINGS) {
      fullest.removeLast();
    }
  }

  List<Finding> findings() {
    return fullest.stream().map(QuotaFindings::finding).distinct().toList();
  }

  private static Finding finding(Use use) {
    Kind kind = use.isFull() ? Kind.QUOTA_FULL : Kind.QUOTA_LOW;
    String full = " has used up its quota, so writes to it fail";
    if (use.name().isEmpty()) {
      return Findings.warning(
          kind,
          "A " + use.kind() + (use.isFull() ? full : " has nearly used up its quota"),
          "run 'trivet cluster status' as root to see which one");
    }
    boolean isVolume = use.kind().equals("volume");
    Finding finding =
        Findings.warning(
            kind,
            (isVolume ? "Volume " : "Bucket ")
                + use.name()
                + (use.isFull()
                    ? full
                    : " has used " + (int) (use.fraction() * 100) + "% of its quota"),
            "delete %s, or run 'trivet %s update %s --quota SIZE'"
                .formatted(
                    isVolume ? "files" : "objects, old versions or unfinished uploads",
                    use.kind(),
                    use.name()));
    return Findings.about(use.kind() + " " + use.name(), finding);
  }
}
