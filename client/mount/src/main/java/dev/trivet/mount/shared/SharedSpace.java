package dev.trivet.mount.shared;

import dev.trivet.errors.Errno;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.mount.space.Allowance;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.log.VolumeRecord;

/**
 * Decides whether a write may be buffered. Other mounts use the same room, so each buffers only its
 * share of half of what was free when it last looked. A write that does not fit in that is decided
 * by the cluster before it returns. Thread-safe.
 */
final class SharedSpace {
  /** Shown as free when there is no quota and the nodes do not report their disks. */
  private static final long UNKNOWN_FREE_BYTES = 1L << 50;

  private final SharedSession session;
  private final ChangeFollower follower;
  private final FileTable files;
  private final Allowance quota = new Allowance();
  private final Allowance disks = new Allowance();

  private record Room(VolumeRecord volume, long quotaBytes, long diskBytes) {}

  SharedSpace(SharedSession session, ChangeFollower follower, FileTable files) {
    this.session = session;
    this.follower = follower;
    this.files = files;
  }

  /**
   * Whether this many bytes may be buffered.
   *
   * @throws ErrnoException ENOSPC if the disks have no room for them
   */
  boolean admit(long bytes) {
    if (take(disks, bytes) && take(quota, bytes)) {
      return true;
    }
    requireDisks(measure(), bytes);
    return take(disks, bytes) && take(quota, bytes);
  }

  /** For a change whose quota the cluster checks. */
  void requireDisks(long bytes) {
    if (!take(disks, bytes + FileLimits.INODE_BYTES)) {
      requireDisks(measure(), bytes + FileLimits.INODE_BYTES);
    }
  }

  private static void requireDisks(Room room, long bytes) {
    if (room.diskBytes() < bytes) {
      throw new ErrnoException(Errno.ENOSPC);
    }
  }

  private static boolean take(Allowance allowance, long bytes) {
    boolean fits = allowance.tryCharge(bytes);
    if (fits) {
      allowance.settle(bytes);
    }
    return fits;
  }

  /** The smaller of the room in the quota and on the disks. Also renews this mount's share. */
  FileSystem.Usage usage() {
    Room room = measure();
    VolumeRecord volume = room.volume();
    long free = Math.min(Math.min(room.quotaBytes(), room.diskBytes()), UNKNOWN_FREE_BYTES);
    long total =
        volume.getQuotaBytes() == 0
            ? usedBytes(volume) + free
            : Allowance.bounded(volume.getQuotaBytes());
    return new FileSystem.Usage(total, free, volume.getInodeCount());
  }

  /** Makes the next write measure the room. */
  void reset() {
    disks.lowerTo(0);
  }

  private Room measure() {
    long quotaMark = quota.mark();
    long diskMark = disks.mark();
    long buffered = files.bufferedBytes();
    VolumeResponse response = session.volume();
    VolumeRecord volume = response.getVolume();
    long quotaFree =
        volume.getQuotaBytes() == 0
            ? Allowance.UNLIMITED
            : Math.max(0, Allowance.bounded(volume.getQuotaBytes()) - usedBytes(volume));
    long diskFree =
        response.hasSpace()
            ? Allowance.bounded(response.getSpace().getAvailableBytes())
            : Allowance.UNLIMITED;
    long shares = 2L * Math.max(1, follower.status().getMountCount());
    quota.measured(quotaMark, quotaFree / shares - buffered);
    disks.measured(diskMark, diskFree / shares - buffered);
    return new Room(volume, quotaFree, diskFree);
  }

  private static long usedBytes(VolumeRecord volume) {
    return volume.getUsedBytes() + volume.getInodeCount() * FileLimits.INODE_BYTES;
  }
}
