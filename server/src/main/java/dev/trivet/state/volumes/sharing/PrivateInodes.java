package dev.trivet.state.volumes.sharing;

import dev.trivet.posix.Modes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountOrBuilder;
import dev.trivet.proto.sharing.VolumeMountsOrBuilder;
import java.util.List;
import java.util.function.IntToLongFunction;

/**
 * The inodes of new directory trees that only their creator has seen. No other mount can have
 * cached them, so their changes wait for no acknowledgement.
 *
 * <p>Invariants: an inode is made public before its attributes, entries or content reach another
 * mount; a public inode never becomes private.
 */
public final class PrivateInodes {
  private static final int RESERVED_AT_ONCE = 65_536;

  /** Lets a reader repeat its request before it meets new private inodes. */
  private static final long SUSPENSION_MILLIS = 1000;

  private PrivateInodes() {}

  /** Whether one of these inodes is private to another mount than the given one. */
  public static boolean anyHidden(VolumeMountsOrBuilder mounts, long sessionId, List<Long> inodes) {
    return mounts.getMountsOrBuilderList().stream()
        .filter(mount -> mount.getSessionId() != sessionId)
        .anyMatch(mount -> inodes.stream().anyMatch(inode -> contains(mount, inode)));
  }

  /** Makes the inodes of all other mounts public. */
  public static void publishFor(MountTable mounts, long sessionId) {
    mounts.row().setPrivateAfterMillis(mounts.timeMillis() + SUSPENSION_MILLIS);
    mounts.row().getMountsBuilderList().stream()
        .filter(mount -> mount.getSessionId() != sessionId)
        .forEach(PrivateInodes::publish);
  }

  public static void publish(Mount.Builder mount) {
    mount.setPrivateStart(mount.getPrivateNext());
  }

  static boolean contains(MountOrBuilder mount, long inode) {
    return inode >= mount.getPrivateStart() && inode < mount.getPrivateNext();
  }

  /**
   * The number for a new private inode; 0 if it must be public.
   *
   * @param reserve takes that many unused numbers from the volume, and returns the first
   */
  static long allocate(
      MountTable mounts, long sessionId, MakeNode node, IntToLongFunction reserve) {
    Mount.Builder mount = mounts.mount(sessionId);
    boolean startsTree =
        (node.getMode() & Modes.TYPE_BITS) == Modes.DIRECTORY
            && mounts.timeMillis() >= mounts.row().getPrivateAfterMillis();
    if (!node.getMayBePrivate() || !(startsTree || contains(mount, node.getParent()))) {
      return 0;
    }
    if (mount.getPrivateNext() == mount.getPrivateEnd()) {
      // The inodes of the previous range become public.
      long first = reserve.applyAsLong(RESERVED_AT_ONCE);
      mount.setPrivateStart(first).setPrivateNext(first).setPrivateEnd(first + RESERVED_AT_ONCE);
    }
    long number = mount.getPrivateNext();
    mount.setPrivateNext(number + 1);
    return number;
  }
}
