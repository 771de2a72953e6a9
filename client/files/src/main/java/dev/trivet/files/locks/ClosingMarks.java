package dev.trivet.files.locks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The marks on flocks of which a descriptor has just been closed. The kernel reports every close
 * before it returns, but says only afterwards whether it was the last one. Callers that do not want
 * to wait for a lock therefore wait while it is marked.
 *
 * <p>A mark is a positive number: a random prefix for the mount, and a counter. It expires after a
 * number of ticks and not at a time, so that a stalled mount keeps it. Thread-safe.
 */
final class ClosingMarks {
  static final long NONE = 0;

  private static final int LIFETIME_TICKS = 4;

  private record Mark(long value, long createdTick, long closedTick) {}

  private final long prefix = ThreadLocalRandom.current().nextLong(1, Integer.MAX_VALUE);

  @GuardedBy("this") private final Map<Long, Mark> byInode = new HashMap<>();

  @GuardedBy("this") private int counter;

  @GuardedBy("this") private long ticks;

  /** Whether the same mount has seen another close, which proves that the file was still open. */
  static boolean isRenewal(long earlier, long later) {
    return earlier != later && earlier >> Integer.SIZE == later >> Integer.SIZE;
  }

  /** Records a close and returns the file's mark. A young mark is kept, which saves a commit. */
  synchronized long closed(long inode) {
    Mark old = byInode.get(inode);
    Mark mark =
        old != null && ticks - old.createdTick() < LIFETIME_TICKS
            ? new Mark(old.value(), old.createdTick(), ticks)
            : new Mark((prefix << Integer.SIZE) | Integer.toUnsignedLong(++counter), ticks, ticks);
    byInode.put(inode, mark);
    return mark.value();
  }

  /** Ages all marks, and returns the inodes of the expired ones. */
  synchronized List<Long> tick() {
    ticks++;
    return byInode.keySet().stream().filter(this::isExpired).toList();
  }

  synchronized boolean isExpired(long inode) {
    Mark mark = byInode.get(inode);
    return mark != null && ticks - mark.closedTick() >= LIFETIME_TICKS;
  }

  synchronized void remove(long inode) {
    byInode.remove(inode);
  }
}
