package dev.trivet.files.space;

import dev.trivet.files.posix.FileSystem;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.log.VolumeRecord;

/**
 * The room in a volume's quota and on the cluster's disks; {@link Allowance#UNLIMITED} for no
 * limit.
 */
public record FreeSpace(long quotaBytes, long diskBytes, VolumeResponse response) {
  /** Shown as free when there is no quota and the nodes do not report their disks. */
  private static final long UNKNOWN_FREE_BYTES = 1L << 50;

  /** What is free once this many more bytes are stored. */
  public static FreeSpace of(VolumeResponse response, long unstoredBytes) {
    long quota = Allowance.bounded(response.getVolume().getQuotaBytes());
    long disks = Allowance.bounded(response.getSpace().getAvailableBytes());
    long used = usedBytes(response.getVolume());
    return new FreeSpace(
        quota == 0 ? Allowance.UNLIMITED : Math.max(0, quota - used - unstoredBytes),
        response.hasSpace() ? Math.max(0, disks - unstoredBytes) : Allowance.UNLIMITED,
        response);
  }

  /** What statfs shows. The total is less than the quota if the disks lack the room for it. */
  public FileSystem.Usage usage() {
    VolumeRecord volume = response.getVolume();
    long free = Math.min(quotaBytes, diskBytes);
    long total = Allowance.bounded(volume.getQuotaBytes());
    if (total == 0 || diskBytes < quotaBytes) {
      free = Math.min(free, UNKNOWN_FREE_BYTES);
      total = usedBytes(volume) + free;
    }
    return new FileSystem.Usage(total, free, volume.getInodeCount());
  }

  private static long usedBytes(VolumeRecord volume) {
    return FileLimits.countedBytes(volume.getUsedBytes(), volume.getInodeCount());
  }
}
