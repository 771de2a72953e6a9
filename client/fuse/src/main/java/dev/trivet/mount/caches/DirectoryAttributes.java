package dev.trivet.mount.caches;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.stream.Stream;

/**
 * Decides whether a change of a directory's names can overtake a response with its attributes.
 *
 * <p>Only then must the kernel be notified. That also makes it forget the directory's mode, which
 * costs the next call a GETATTR. A thread that sends a change has received all its earlier
 * responses. So the change overtakes none if no other thread has got the attributes since the
 * previous one. Thread-safe.
 */
final class DirectoryAttributes {
  private static final int SLOTS = 1 << 10;
  private static final int NO_THREAD = -1;

  /** Several threads, or one outside this process's PID namespace. */
  private static final int UNKNOWN_THREAD = 0;

  /** The last change among the directories of one hash. A collision only costs a notification. */
  private static final class Slot {
    long directory;
    long changedAt;

    /** The thread that has got the directory's attributes since. */
    int receiver = UNKNOWN_THREAD;
  }

  @GuardedBy("this") private final Slot[] slots = Stream.generate(Slot::new).limit(SLOTS).toArray(Slot[]::new);

  @GuardedBy("this") private long changes;

  /** Must be called before the attributes for a response are read. */
  synchronized long begin() {
    return changes;
  }

  /**
   * Records a response with the attributes of any inode, and returns whether the kernel must be
   * notified before it is sent.
   *
   * @param begun the result of {@link #begin}
   */
  synchronized boolean responding(long begun, long inode, int thread) {
    assert begun <= changes;
    Slot slot = slotOf(inode);
    if (slot.directory == inode && slot.receiver != thread) {
      slot.receiver = slot.receiver == NO_THREAD ? thread : UNKNOWN_THREAD;
    }
    return slot.changedAt > begun;
  }

  /** Records a change, and returns whether the kernel must be notified before its response. */
  synchronized boolean changed(long directory, int thread) {
    Slot slot = slotOf(directory);
    boolean haveArrived =
        slot.directory == directory
            && slot.receiver != UNKNOWN_THREAD
            && (slot.receiver == NO_THREAD || slot.receiver == thread);
    slot.directory = directory;
    slot.changedAt = ++changes;
    slot.receiver = NO_THREAD;
    return !haveArrived;
  }

  @GuardedBy("this") private Slot slotOf(long inode) {
    return slots[Math.floorMod(inode, SLOTS)];
  }
}
