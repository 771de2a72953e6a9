package dev.trivet.mount.caches;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.mount.kernel.Callers;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.kernel.SentEntry;
import dev.trivet.proto.files.Attributes;
import java.time.Duration;
import java.util.List;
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
 * the name up again at once, and that request must fail too. A call that has started again may ask
 * for the same name, but first checks the directory's permissions. So the kernel is kept from
 * caching the directory's attributes until the thread's next request.
 *
 * <p>The kernel does not start a call again that creates a name, such as mkdir. Its lookup cannot
 * be told from a rename's, so the mount checks which call the thread is in. Thread-safe.
 */
public final class EqualRenames {
  /** The two lookups of a rename are no further apart. */
  private static final Duration CALL = Duration.ofSeconds(10);

  private static final int MAX_THREADS = 256;

  /**
   * A thread's last lookup.
   *
   * @param isErrorDue whether the thread's next request must fail if it is the same lookup
   */
  private record Lookup(ChangedName name, long inode, long nanos, boolean isErrorDue) {
    boolean isRecent() {
      return System.nanoTime() - nanos < CALL.toNanos();
    }
  }

  private final KernelChannel kernel;

  /** By thread; oldest first. Those outside this PID namespace are listed by the negated inode. */
  @GuardedBy("this") private final SequencedMap<Long, Lookup> lookups = new BoundedMap<>(MAX_THREADS);

  /** False only if no lookup has an error due. */
  private volatile boolean mayHaveErrorDue;

  public EqualRenames(KernelChannel kernel) {
    this.kernel = kernel;
  }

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
    if (inode == 0) {
      return false;
    }
    boolean isSameInode = last != null && last.inode() == inode;
    boolean isSameName = last != null && last.name().equals(name);
    if (last != null && isSameInode && isSameName && last.isErrorDue()) {
      record(key, new Lookup(name, inode, System.nanoTime(), false));
      return true;
    }
    boolean isMoved =
        hadOtherName || (last != null && isSameInode && !isSameName && isGone(files, last));
    boolean mustFail = isMoved && !Callers.isCreatingName(thread);
    record(key, new Lookup(name, inode, System.nanoTime(), mustFail));
    if (mustFail) {
      kernel.dropAttributes(name.parent());
    }
    return mustFail;
  }

  /** The kernel is changing a name itself, so it has no outdated copy of it. */
  public synchronized void changing(ChangedName name) {
    lookups.values().removeIf(each -> each.name().equals(name));
  }

  /** Must see each successful response before it is sent. */
  public void responding(Request request) {
    if (!mayHaveErrorDue) {
      return;
    }
    switch (request.opcode()) {
      case Opcode.GETATTR -> {
        restarted(request.pid(), request.node());
        keepUncached(request.node());
      }
      case Opcode.STATX, Opcode.SETATTR -> keepUncached(request.node());
      case Opcode.LOOKUP, Opcode.READDIRPLUS ->
          SentEntry.allIn(request).forEach(each -> keepUncached(each.inode()));
      default -> {}
    }
  }

  private synchronized void restarted(int thread, long directory) {
    lookups.replaceAll((key, each) ->
        Math.max(key, 0) == thread && each.name().parent() == directory
            ? new Lookup(each.name(), each.inode(), each.nanos(), false)
            : each);
  }

  /** A notification voids the attributes in all responses that are on their way. */
  private synchronized void keepUncached(long inode) {
    List<Lookup> due =
        lookups.values().stream().filter(each -> each.isErrorDue() && each.isRecent()).toList();
    mayHaveErrorDue = !due.isEmpty();
    if (due.stream().anyMatch(each -> each.name().parent() == inode)) {
      kernel.dropAttributes(inode);
    }
  }

  private synchronized @Nullable Lookup lastOf(long key) {
    Lookup last = lookups.remove(key);
    return last != null && last.isRecent() ? last : null;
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

  private synchronized void record(long key, Lookup lookup) {
    lookups.put(key, lookup);
    if (lookup.isErrorDue()) {
      mayHaveErrorDue = true;
    }
  }
}
