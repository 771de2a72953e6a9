package dev.trivet.client.volumes;

import dev.trivet.proto.log.VolumeRecord;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Describes the mounts of a volume. A lapsed mount has not renewed its lease, and serves nothing.
 */
public final class MountStates {
  private MountStates() {}

  /** Whether at least one of the volume's mounts has lapsed. */
  public static boolean isAnyLapsed(VolumeRecord volume) {
    return volume.getMountsList().stream().anyMatch(mount -> mount.getLapsedMillis() != 0);
  }

  /** The holder of each mount, followed by the time of its lapse if it has lapsed. */
  public static List<String> holders(VolumeRecord volume) {
    return IntStream.range(0, volume.getHoldersCount())
        .mapToObj(index -> holder(volume, index))
        .toList();
  }

  private static String holder(VolumeRecord volume, int index) {
    long lapsed = index < volume.getMountsCount() ? volume.getMounts(index).getLapsedMillis() : 0;
    return volume.getHolders(index)
        + (lapsed == 0 ? "" : " (lapsed at " + Instant.ofEpochSecond(lapsed / 1000) + ")");
  }
}
