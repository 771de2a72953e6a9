package dev.trivet.api.health;

import dev.trivet.proto.console.Finding;
import dev.trivet.proto.log.VolumeRecord;
import java.util.List;
import java.util.function.Function;

/** The verdict's findings about files that one mount has mapped while another wrote them. */
public final class MappedConflicts {
  /** Further volumes appear when these are dismissed. */
  private static final int MAX_FINDINGS = 10;

  private MappedConflicts() {}

  /**
   * One finding for each volume with a conflict.
   *
   * @param visibleName empty for a volume that the caller may not read
   */
  public static List<Finding> findings(
      List<VolumeRecord> volumes, Function<VolumeRecord, String> visibleName) {
    return volumes.stream()
        .filter(VolumeRecord::hasMappedConflict)
        .map(volume -> finding(visibleName.apply(volume), volume.getMappedConflict().getInode()))
        .distinct()
        .limit(MAX_FINDINGS)
        .toList();
  }

  private static Finding finding(String volume, long inode) {
    return Findings.warning(
        Finding.Kind.MAPPED_CONFLICT,
        "A memory-mapped file of %s was written from two mounts and may have lost writes"
            .formatted(volume.isEmpty() ? "a volume" : "volume " + volume),
        volume.isEmpty()
            ? "run 'trivet doctor' as root to see which one"
            : ("check the file that 'find MOUNTPOINT -inum %s' shows, keep its program on one"
                    + " server, and run 'trivet volume update %s --dismiss-conflict'")
                .formatted(Long.toUnsignedString(inode), volume));
  }
}
