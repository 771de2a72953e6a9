package dev.trivet.api.health;

import dev.trivet.proto.console.Finding;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.volumes.SnapshotLimits;
import java.time.Duration;
import java.util.List;

/** The verdict's findings about volumes whose snapshots have reached their limit. */
final class SnapshotFindings {
  private static final Duration SHOWN_FOR = Duration.ofHours(25);
  private static final int MAX_FINDINGS = 10;

  private SnapshotFindings() {}

  static List<Finding> of(List<VolumeRecord> volumes, Viewer viewer, long nowMillis) {
    return volumes.stream()
        .filter(volume ->
            hasDropped(volume, nowMillis)
                || volume.getSnapshotBytes() > SnapshotLimits.limitBytes(volume))
        .limit(MAX_FINDINGS)
        .map(volume -> finding(viewer.nameOf(volume), hasDropped(volume, nowMillis)))
        .distinct()
        .toList();
  }

  private static boolean hasDropped(VolumeRecord volume, long nowMillis) {
    long dropped = volume.getSnapshots().getDroppedEarlyMillis();
    return dropped != 0 && nowMillis - dropped < SHOWN_FOR.toMillis();
  }

  /** The name is empty if the reader may not know it. */
  private static Finding finding(String name, boolean hasDropped) {
    String volume = name.isEmpty() ? "a volume" : "volume " + name;
    String text =
        hasDropped
            ? "The schedule of "
                + volume
                + " has dropped snapshots early, to stay below their limit"
            : "The snapshots of " + volume + " hold more than their limit";
    if (name.isEmpty()) {
      return Findings.warning(
          Finding.Kind.SNAPSHOT_LIMIT,
          text,
          "run 'trivet cluster status' as root to see which one");
    }
    String next =
        "delete snapshots, keep fewer, or run 'trivet volume update "
            + name
            + " --snapshot-limit N'";
    return Findings.about(volume, Findings.warning(Finding.Kind.SNAPSHOT_LIMIT, text, next));
  }
}
