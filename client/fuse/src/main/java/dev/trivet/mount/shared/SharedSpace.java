package dev.trivet.mount.shared;

import dev.trivet.errors.Errno;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.mount.space.Allowance;
import dev.trivet.mount.space.FreeSpace;
import dev.trivet.posix.FileLimits;

/**
 * Decides whether a write may be buffered. Other mounts use the same room, so each buffers only its
 * share of half of what was free when it last looked. A write that does not fit in that is decided
 * by the cluster before it returns. Thread-safe.
 */
final class SharedSpace {

  private final SharedSession session;
  private final ChangeFollower follower;
  private final FileTable files;
  private final Allowance quota = new Allowance();
  private final Allowance disks = new Allowance();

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

  private static void requireDisks(FreeSpace room, long bytes) {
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
    return measure().usage();
  }

  /** Makes the next write measure the room. */
  void reset() {
    disks.lowerTo(0);
  }

  private FreeSpace measure() {
    long quotaMark = quota.mark();
    long diskMark = disks.mark();
    long buffered = files.uncommittedBytes();
    FreeSpace room = FreeSpace.of(session.volume(), 0);
    long shares = 2L * Math.max(1, follower.status().getMountCount());
    quota.measured(quotaMark, room.quotaBytes() / shares - buffered);
    disks.measured(diskMark, room.diskBytes() / shares - buffered);
    return room;
  }
}
