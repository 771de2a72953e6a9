package dev.trivet.state.volumes.sharing;

import dev.trivet.posix.LockRanges;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.FileLocks;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.LockWaiter;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The file locks of shared volumes that have a mount of an older version: one row for each volume,
 * session and inode. A mount arbitrates among its own processes, and stores only the ranges that
 * any of them holds.
 *
 * <p>Invariant: no two mounts hold conflicting ranges, unless one of them is about to repeat an
 * unlock in a new epoch.
 */
public final class LockTable {
  private LockTable() {}

  /** Changes nothing if it throws. The caller saves the mounts. */
  public static void update(
      EntryContext context,
      SessionRecord session,
      MountTable mounts,
      LockUpdate update,
      MountUpdateResult.Builder result) {
    LockRanges.requireValid(update);
    mounts.requireNoOtherAlone(session.getSessionId());
    mounts.lockEpochs().dropStaleLocks(session.getSessionId());
    if (update.getRangesCount() > 0) {
      mounts.delegations(session.getSessionId()).requireUsable(update.getInode());
    }
    for (Mount other : mounts.row().getMountsList()) {
      if (other.getSessionId() == session.getSessionId() || !hasLocks(other)) {
        continue;
      }
      byte[] key = key(session.getVolumeId(), other.getSessionId(), update.getInode());
      FileLocks held = read(context, key);
      LockRange conflict = conflict(held, update);
      if (conflict != null) {
        if (update.getWaits() && !held.getIsAwaited()) {
          write(context, key, held.toBuilder().setIsAwaited(true));
        }
        result.setConflict(conflict);
        enterQueue(session, mounts, update);
        return;
      }
    }
    if (update.getIsTest()) {
      return;
    }
    LockWaiter earlier =
        update.hasAwaited() && !update.getIsHeld()
            ? earlier(context, session, mounts, update)
            : null;
    if (earlier == null) {
      result.setWasAwaited(replace(context, session, mounts, update));
    } else {
      result.setConflict(earlier.getRange()).setGaveWay(true);
      enterQueue(session, mounts, update);
    }
  }

  private static boolean hasLocks(Mount mount) {
    return mount.getLockedFiles() > 0 && !mount.getHasStaleLocks();
  }

  private static void enterQueue(SessionRecord session, MountTable mounts, LockUpdate update) {
    if (update.hasAwaited() && !update.getIsTest()) {
      new LockQueue(mounts).enter(session.getSessionId(), update.getInode(), update.getAwaited());
    }
  }

  /** The waiter to which an update must give way; null if there is none. */
  private static @Nullable LockWaiter earlier(
      EntryContext context, SessionRecord session, MountTable mounts, LockUpdate update) {
    LockQueue queue = new LockQueue(mounts);
    if (!queue.hasOtherWaiter(session.getSessionId(), update.getInode())) {
      return null;
    }
    Map<Long, FileLocks> held = new TreeMap<>();
    for (Mount mount : mounts.row().getMountsList()) {
      if (hasLocks(mount)) {
        long id = mount.getSessionId();
        held.put(id, read(context, key(session.getVolumeId(), id, update.getInode())));
      }
    }
    return queue.before(
        session.getSessionId(),
        update.getInode(),
        waiter ->
            LockRanges.conflict(waiter.getRange(), update.getAwaited()) && isFree(held, waiter));
  }

  /** Whether no other mount holds a lock in a waiter's way. */
  private static boolean isFree(Map<Long, FileLocks> held, LockWaiter waiter) {
    return held.entrySet().stream()
        .filter(holder -> holder.getKey() != waiter.getSessionId())
        .flatMap(holder -> holder.getValue().getRangesList().stream())
        .noneMatch(range -> LockRanges.conflict(range, waiter.getRange()));
  }

  /** Gives up a mount's place among the waiters for a file. The caller saves the mounts. */
  public static void endWait(MountTable mounts, long sessionId, long inode) {
    new LockQueue(mounts).leave(sessionId, inode);
  }

  /** Whether a session holds a lock that prevents another one's update. */
  public static boolean conflicts(
      EntryContext context, long volume, long sessionId, LockUpdate update) {
    LockRanges.requireValid(update);
    return conflict(read(context, key(volume, sessionId, update.getInode())), update) != null;
  }

  /** Returns whether another mount waited for the previous locks. */
  private static boolean replace(
      EntryContext context, SessionRecord session, MountTable mounts, LockUpdate update) {
    byte[] key = key(session.getVolumeId(), session.getSessionId(), update.getInode());
    FileLocks before = read(context, key);
    Mount.Builder mount = mounts.mount(session.getSessionId());
    int lockedFiles =
        mount.getLockedFiles()
            + Integer.signum(update.getRangesCount())
            - Integer.signum(before.getRangesCount());
    LockRanges.requireFewFiles(lockedFiles);
    mount.setLockedFiles(lockedFiles);
    LockQueue queue = new LockQueue(mounts);
    if (update.hasAwaited()) {
      queue.leave(session.getSessionId(), update.getInode());
    }
    if (update.getRangesCount() > 0) {
      // A mount that has given way to this one has met no lock that it could mark.
      boolean isAwaited =
          update.hasAwaited() && queue.hasOtherWaiter(session.getSessionId(), update.getInode());
      write(
          context,
          key,
          FileLocks.newBuilder().addAllRanges(update.getRangesList()).setIsAwaited(isAwaited));
    } else if (before.getRangesCount() > 0) {
      context.rows().delete(Table.FILE_LOCK, key);
    }
    if (before.getIsAwaited()) {
      mounts.row().setUnlocks(mounts.row().getUnlocks() + 1);
      queue.startTurns(update.getInode());
    }
    return before.getIsAwaited();
  }

  public static void dropAll(EntryContext context, long volume, long sessionId) {
    byte[] from = SharingRows.pair(volume, sessionId);
    // The end is a key that is longer than that of the highest inode.
    byte[] to = Arrays.copyOf(key(volume, sessionId, -1), from.length + Long.BYTES + 1);
    try (Cursor cursor = context.rows().scan(Table.FILE_LOCK, from, to)) {
      while (cursor.next()) {
        context.rows().delete(Table.FILE_LOCK, cursor.key());
      }
    }
  }

  private static @Nullable LockRange conflict(FileLocks held, LockUpdate update) {
    return update.getIsHeld()
        ? null
        : LockRanges.firstConflict(held.getRangesList(), update.getRangesList());
  }

  private static FileLocks read(EntryContext context, byte[] key) {
    FileLocks found = SharingRows.find(context.rows(), Table.FILE_LOCK, key, FileLocks.parser());
    return found == null ? FileLocks.getDefaultInstance() : found;
  }

  private static void write(EntryContext context, byte[] key, FileLocks.Builder locks) {
    context.rows().put(Table.FILE_LOCK, key, locks.build().toByteArray());
  }

  private static byte[] key(long volume, long sessionId, long inode) {
    return ByteBuffer.allocate(24).putLong(volume).putLong(sessionId).putLong(inode).array();
  }
}
