package dev.trivet.driver.docker;

import dev.trivet.client.Durabilities;
import dev.trivet.client.internal.input.SharingModes;
import dev.trivet.client.volumes.MountStates;
import dev.trivet.proto.log.VolumeRecord;
import java.util.List;
import java.util.Map;

/**
 * The fields under {@code Status} in {@code docker volume inspect}, which {@code VolumeUsers} reads
 * too.
 */
public final class VolumeStatus {
  /**
   * When this server's working mount was made, in ISO 8601; empty if it has none. Absent while that
   * is unknown. A container that started earlier is on a dead mount.
   */
  public static final String MOUNTED_AT = "mounted_here_at";

  private VolumeStatus() {}

  static Map<String, String> of(VolumeRecord volume) {
    List<String> holders =
        volume.getHoldersCount() > 0 ? MountStates.holders(volume) : List.of(volume.getMountedBy());
    return Map.ofEntries(
        Map.entry("used_bytes", Long.toString(volume.getUsedBytes())),
        Map.entry("quota_bytes", Long.toString(volume.getQuotaBytes())),
        Map.entry("mounted", mounted(volume)),
        Map.entry("holders", String.join("; ", holders)),
        Map.entry("durability", Durabilities.nameOf(volume.getDurability())),
        Map.entry("shared", String.valueOf(volume.getShared())),
        Map.entry("sharing", SharingModes.nameOf(volume.getSharing())),
        Map.entry("spares", String.valueOf(volume.getSpares())),
        Map.entry("ro", String.valueOf(volume.getDriverMountOptions().getReadOnly())),
        Map.entry("suid", String.valueOf(volume.getDriverMountOptions().getSuid())));
  }

  private static String mounted(VolumeRecord volume) {
    if (volume.getSessionId() == 0) {
      return "nowhere";
    }
    return MountStates.isAnyLapsed(volume) ? "lapsed" : "on a server";
  }
}
