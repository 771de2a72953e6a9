package dev.trivet.files.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.VolumeChange;
import java.time.Duration;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * The inodes that another mount has just created or may have emptied, and has not written since.
 *
 * <p>On a disk, a file that is written at once is empty for microseconds, and many programs rely on
 * that. Here the content takes a commit of its own, so a reader waits briefly for it. Thread-safe.
 */
final class UnwrittenFiles {
  /** Also the longest delay for a reader of a file that stays empty. */
  static final Duration WAIT = Duration.ofMillis(250);

  private static final int MAX_FILES = 1024;

  private final LongSupplier nanoTime;

  /** When each was created or changed; oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Long> sinceNanos = new BoundedMap<>(MAX_FILES);

  UnwrittenFiles(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Gets each change of any mount, after all caches. */
  synchronized void observe(VolumeChange change) {
    change.getInodesList().forEach(sinceNanos::remove);
    // A rename has two names.
    if (!change.getIsOwn() && change.getNamesCount() == 1) {
      NameChange name = change.getNames(0);
      if (name.getInode() != 0) {
        sinceNanos.putLast(name.getInode(), nanoTime.getAsLong());
      }
    }
    if (!change.getIsOwn() && change.getNamesCount() == 0 && change.getOfferedCount() == 0) {
      // The feed does not tell a truncation from other changes of attributes.
      change.getInodesList().forEach(inode -> sinceNanos.putLast(inode, nanoTime.getAsLong()));
      change.getWrittenList().forEach(sinceNanos::remove);
    }
  }

  /** How much longer a reader of an empty file should wait; zero if not at all. */
  synchronized Duration waitFor(long inode) {
    Long since = sinceNanos.get(inode);
    long leftNanos = since == null ? 0 : WAIT.toNanos() - (nanoTime.getAsLong() - since);
    return Duration.ofNanos(Math.max(0, leftNanos));
  }
}
