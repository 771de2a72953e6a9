package dev.trivet.files.locks;

import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.LockRange;
import java.util.ArrayList;
import java.util.List;

/**
 * A lock of flock(2) or fcntl(2) that a process of this mount holds or wants.
 *
 * @param owner the kernel's identifier of the process, or of the open file for flock and OFD locks
 * @param handle through which it was taken; it ends with that at the latest
 * @param pid for F_GETLK; 0 if the holder is on another mount
 */
public record ProcessLock(long owner, long handle, int pid, LockRange range) {
  public static ProcessLock of(SavedLock saved) {
    return new ProcessLock(saved.getOwner(), saved.getHandle(), saved.getPid(), saved.getRange());
  }

  public SavedLock save(long inode) {
    return SavedLock.newBuilder()
        .setInode(inode)
        .setOwner(owner)
        .setHandle(handle)
        .setPid(pid)
        .setRange(range)
        .build();
  }

  /** An flock covers the whole file, so its start can carry a {@link ClosingMarks mark}. */
  long closingMark() {
    return range.getIsFlock() ? range.getStart() : ClosingMarks.NONE;
  }

  boolean isClosing() {
    return closingMark() != ClosingMarks.NONE;
  }

  ProcessLock withClosingMark(long mark) {
    return range.getIsFlock() ? between(mark, range.getEnd()) : this;
  }

  boolean conflictsWith(ProcessLock other) {
    return owner != other.owner
        && overlaps(other.range)
        && (range.getIsExclusive() || other.range.getIsExclusive());
  }

  /** Whether this lock turns some of its owner's exclusive one into a shared one. */
  boolean weakens(ProcessLock held) {
    return owner == held.owner
        && overlaps(held.range)
        && held.range.getIsExclusive()
        && !range.getIsExclusive();
  }

  public boolean overlaps(LockRange other) {
    return range.getIsFlock() == other.getIsFlock()
        && range.getStart() <= other.getEnd()
        && other.getStart() <= range.getEnd();
  }

  /** The locks that remain when an owner gives up a range. */
  static List<ProcessLock> without(List<ProcessLock> locks, long owner, LockRange cut) {
    List<ProcessLock> rest = new ArrayList<>();
    for (ProcessLock lock : locks) {
      if (lock.owner != owner || !lock.overlaps(cut)) {
        rest.add(lock);
        continue;
      }
      if (lock.range.getStart() < cut.getStart()) {
        rest.add(lock.between(lock.range.getStart(), cut.getStart() - 1));
      }
      if (lock.range.getEnd() > cut.getEnd()) {
        rest.add(lock.between(cut.getEnd() + 1, lock.range.getEnd()));
      }
    }
    return rest;
  }

  /** The locks after an owner has taken one, which replaces or joins its others. */
  static List<ProcessLock> with(List<ProcessLock> locks, ProcessLock added) {
    List<ProcessLock> result = new ArrayList<>();
    long start = added.range.getStart();
    long end = added.range.getEnd();
    for (ProcessLock lock : without(locks, added.owner, added.range)) {
      boolean isAlike = lock.between(0, 0).equals(added.between(0, 0));
      if (isAlike && lock.range.getEnd() == added.range.getStart() - 1) {
        start = lock.range.getStart();
      } else if (isAlike && lock.range.getStart() - 1 == added.range.getEnd()) {
        end = lock.range.getEnd();
      } else {
        result.add(lock);
      }
    }
    result.add(added.between(start, end));
    return result;
  }

  private ProcessLock between(long start, long end) {
    return new ProcessLock(
        owner, handle, pid, range.toBuilder().setStart(start).setEnd(end).build());
  }
}
