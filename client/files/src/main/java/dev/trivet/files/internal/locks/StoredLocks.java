package dev.trivet.files.internal.locks;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.TrivetException;
import dev.trivet.files.internal.changes.Changes;
import dev.trivet.files.internal.content.OpenFiles;
import dev.trivet.files.internal.feed.MountUpdater;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locks that the cluster stores for this mount. It has either all locks of a file or none, and
 * none only while the mount owns the file. Thread-safe, provided that a file has one update at a
 * time.
 */
final class StoredLocks {
  private static final Logger LOG = LoggerFactory.getLogger(StoredLocks.class);
  private static final int QUEUE_LEVEL = 8;

  private final Changes changes;
  private final OpenFiles files;
  private final MountUpdater updates;
  private final Set<Long> inodes = ConcurrentHashMap.newKeySet();

  StoredLocks(Changes changes, OpenFiles files, MountUpdater updates) {
    this.changes = changes;
    this.files = files;
    this.updates = updates;
  }

  boolean contains(long inode) {
    return inodes.contains(inode);
  }

  boolean isLocal(long inode) {
    return changes.ownership().keeps(inode) && !contains(inode);
  }

  /** Whether the cluster serves waiting mounts in order. */
  boolean hasQueue() {
    return changes.featureLevel() >= QUEUE_LEVEL;
  }

  void endWait(long inode) {
    if (hasQueue() && !isLocal(inode)) {
      updates.send(MountUpdate.newBuilder().setLockWaitEnded(inode));
    }
  }

  void clear() {
    inodes.clear();
  }

  /**
   * Replaces a file's locks unless another mount's conflict. A lock may guard any file, so even a
   * local one is given up only after the writes to unowned files.
   */
  MountUpdateResult replace(
      LockUpdate.Builder after, Supplier<LockUpdate.Builder> before, boolean givesUp) {
    if (contains(after.getInode())
        && Set.copyOf(after.getRangesList()).equals(Set.copyOf(before.get().getRangesList()))) {
      return MountUpdateResult.getDefaultInstance();
    }
    if (givesUp) {
      flushQuietly();
    }
    if (isLocal(after.getInode())) {
      return MountUpdateResult.getDefaultInstance();
    }
    MountUpdateResult result = send(after);
    if (!result.hasConflict() && after.getRangesCount() > 0) {
      changes.store().follower().advanceTo(result.getPosition());
    }
    return result;
  }

  /** A lock must end even if the data cannot be stored; fsync or close reports that. */
  private void flushQuietly() {
    try {
      files.flushUnowned();
    } catch (TrivetException e) {
      LOG.warn(
          getMarker("SharedLocks.write-back-failed"), "failed to write back before an unlock", e);
    }
  }

  MountUpdateResult send(LockUpdate.Builder update) {
    MountUpdateResult result = updates.request(MountUpdate.newBuilder().setLocks(update));
    if (update.getRangesCount() == 0) {
      inodes.remove(update.getInode());
    } else if (!update.getIsTest() && !result.hasConflict()) {
      inodes.add(update.getInode());
    }
    return result;
  }
}
