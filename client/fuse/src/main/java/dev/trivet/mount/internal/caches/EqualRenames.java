package dev.trivet.mount.internal.caches;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.proto.files.Attributes;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * Lets only one of two mounts succeed that rename a file to the same name.
 *
 * <p>The kernel looks up the source and then the target. If the other mount's rename comes between
 * the two, it finds one inode under both names, and reports success without a request. So a lookup
 * that finds an inode whose former name the same call may have used fails with ESTALE. The kernel
 * then starts the call again, once.
 *
 * <p>The kernel swallows that error if it is only checking a name that it has cached. It then looks
 * the name up again, so the error is kept for that request. Thread-safe.
 */
public final class EqualRenames {
  /** The two lookups of a rename are no further apart. */
  private static final Duration CALL = Duration.ofSeconds(10);

  private static final int MAX_THREADS = 256;
  private static final int MAX_NAMES = 4096;

  /**
   * A thread's last lookup.
   *
   * @param isErrorDue whether the next one must fail if it is for the same name
   */
  private record Lookup(ChangedName name, long inode, long nanos, boolean isErrorDue) {}

  /** By thread; oldest first. Those outside this PID namespace are listed by the negated inode. */
  @GuardedBy("this") private final SequencedMap<Long, Lookup> lookups = new LinkedHashMap<>();

  /** What the kernel was last told about a name; oldest first. */
  @GuardedBy("this") private final SequencedMap<ChangedName, Long> inodes = new LinkedHashMap<>();

  /**
   * Records a lookup, and returns whether it must fail. May block.
   *
   * @param inode 0 if the name is missing
   * @param hadOtherName whether the kernel had the inode cached under a name that it has lost
   */
  public boolean mustRestart(
      FileSystem files, int thread, ChangedName name, long inode, boolean hadOtherName) {
    long key = thread == 0 ? -inode : thread;
    Lookup last = lastOf(key);
    boolean isMoved =
        hadOtherName
            || (last != null
                && last.inode() == inode
                && (last.name().equals(name) ? last.isErrorDue() : isGone(files, last)));
    return record(key, name, inode, isMoved);
  }

  /** The kernel is changing a name itself, so it has no outdated copy of it. */
  public synchronized void changing(ChangedName name) {
    lookups.values().removeIf(each -> each.name().equals(name));
    inodes.remove(name);
  }

  private synchronized @Nullable Lookup lastOf(long key) {
    Lookup last = lookups.remove(key);
    return last != null && System.nanoTime() - last.nanos() < CALL.toNanos() ? last : null;
  }

  private static boolean isGone(FileSystem files, Lookup last) {
    try {
      Attributes found = files.lookup(last.name().parent(), last.name().name());
      return found == null || found.getInode() != last.inode();
    } catch (TrivetException | ErrnoException _) {
      // Its directory is gone too. Any other error recurs when the call starts again.
      return true;
    }
  }

  private synchronized boolean record(long key, ChangedName name, long inode, boolean isMoved) {
    Long before = inodes.remove(name);
    if (inode == 0) {
      return false;
    }
    boolean isCheck = before != null && before != inode;
    inodes.put(name, inode);
    lookups.put(key, new Lookup(name, inode, System.nanoTime(), isMoved && isCheck));
    if (inodes.size() > MAX_NAMES) {
      inodes.pollFirstEntry();
    }
    if (lookups.size() > MAX_THREADS) {
      lookups.pollFirstEntry();
    }
    return isMoved && !isCheck;
  }
}
