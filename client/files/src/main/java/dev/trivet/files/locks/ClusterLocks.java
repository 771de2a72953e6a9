package dev.trivet.files.locks;

import dev.trivet.errors.Errno;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.posix.LockRanges;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which changes of locks need the cluster, and orders them with the data. The cluster has
 * either all locks of a file or none, and none only while the mount owns the file. Thread-safe,
 * provided that a file has one update at a time.
 */
final class ClusterLocks {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterLocks.class);

  private final Changes changes;
  private final OpenFiles files;
  private final GrantedLocks granted;

  ClusterLocks(Changes changes, OpenFiles files, GrantedLocks granted) {
    this.changes = changes;
    this.files = files;
    this.granted = granted;
  }

  boolean contains(long inode) {
    return !granted.of(inode).isEmpty();
  }

  boolean isLocal(long inode) {
    return changes.ownership().keeps(inode) && !contains(inode);
  }

  void endWait(long inode) {
    if (!isLocal(inode)) {
      granted.endWait(inode);
    }
  }

  /**
   * Replaces a file's locks unless another mount's conflict. A lock may guard any file, so even a
   * local one is given up only after the writes to unowned files.
   *
   * @param wanted the lock that is being taken; null if the update only gives up or marks locks
   */
  MountUpdateResult replace(LockUpdate.Builder after, @Nullable LockRange wanted, boolean givesUp) {
    List<LockRange> before = granted.of(after.getInode());
    if (!before.isEmpty() && Set.copyOf(after.getRangesList()).equals(Set.copyOf(before))) {
      return MountUpdateResult.getDefaultInstance();
    }
    if (givesUp) {
      flushQuietly();
    }
    if (isLocal(after.getInode())) {
      return MountUpdateResult.getDefaultInstance();
    }
    // A file that is being returned has no granted locks yet, and a conflict is impossible.
    after.setIsHeld(wanted == null || LockRanges.cover(before, after.getRangesList()));
    if (wanted != null && !after.getIsHeld() && weakens(before, wanted)) {
      MountUpdateResult extended = extend(after.clone(), before);
      if (extended.hasConflict()) {
        return extended;
      }
      after.setIsHeld(true);
    }
    MountUpdateResult result = granted.update(after.build());
    if (!result.hasConflict() && wanted != null) {
      changes.store().follower().advanceTo(result.getPosition());
    }
    return result;
  }

  private static boolean weakens(List<LockRange> before, LockRange wanted) {
    return !wanted.getIsExclusive() && LockRanges.firstConflict(before, List.of(wanted)) != null;
  }

  /**
   * Takes the new ranges before any is given up. An update that did both could be applied in one
   * epoch and rejected in the next, after another mount has taken what it gave up.
   */
  private MountUpdateResult extend(LockUpdate.Builder after, List<LockRange> before) {
    List<LockRange> union =
        Stream.concat(before.stream(), after.getRangesList().stream()).distinct().toList();
    if (union.size() > LockRanges.MAX_RANGES) {
      throw new ErrnoException(Errno.ENOLCK);
    }
    return granted.update(after.clearRanges().addAllRanges(union).build());
  }

  /** A lock must end even if the data cannot be stored; fsync or close reports that. */
  private void flushQuietly() {
    try {
      files.flushUnowned();
    } catch (TrivetException e) {
      LOG.warn("failed to write back before an unlock", e);
    }
  }
}
