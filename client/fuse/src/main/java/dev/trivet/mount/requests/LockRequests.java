package dev.trivet.mount.requests;

import dev.trivet.errors.Errno;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.locks.FileLocks;
import dev.trivet.files.locks.ProcessLock;
import dev.trivet.files.memory.Budget;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.posix.MappedPages;
import dev.trivet.mount.shared.SharedMount;
import dev.trivet.proto.resume.LockRequest;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.LockRange;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Requests about the locks of a shared volume ({@code fuse_lk_in}). One that may wait gets a thread
 * of its own, so that waiting processes cannot use up the threads that serve the lock's holder.
 */
final class LockRequests {
  private static final int F_RDLCK = 0;
  private static final int F_WRLCK = 1;
  private static final int F_UNLCK = 2;
  private static final int FUSE_LK_FLOCK = 1;

  /** The waiters of all mounts. One mount can have 4,096 of them. */
  private static final Budget WAITERS = new Budget(2 * (4096 - 64), 64);

  private final VolumeSession session;
  private final SharedMount mount;
  private final FileLocks locks;
  private final KernelChannel kernel;
  private final MappedPages mapped;
  private final LongConsumer fetchPages;
  private final Budget.Share slots = WAITERS.share();

  /** The requests that have their own thread, by number. Guarded by this object's monitor. */
  private final Map<Long, LockRequest> waiters = new HashMap<>();

  /** The waiters whose caller was released with an error before they ended. */
  private final Set<Long> abandoned = ConcurrentHashMap.newKeySet();

  /** Set once another process is to respond to the waiters. */
  private boolean isSaved;

  /**
   * @param fetchPages has the kernel write back the mapped pages of an inode
   */
  LockRequests(
      VolumeSession session,
      SharedMount mount,
      KernelChannel kernel,
      MappedPages mapped,
      LongConsumer fetchPages) {
    this.mapped = mapped;
    this.session = session;
    this.mount = mount;
    this.locks = mount.files().locks();
    this.kernel = kernel;
    this.fetchPages = fetchPages;
    locks.setBacklogTest(kernel::isBacklogged);
  }

  /** F_GETLK; the response is a {@code fuse_lk_out}. */
  void test(Request request) {
    ProcessLock conflict = locks.test(request.node(), parse(request.body()));
    ByteBuffer reply = request.reply();
    if (conflict == null) {
      reply.putLong(0).putLong(0).putInt(F_UNLCK).putInt(0);
    } else {
      LockRange range = conflict.range();
      reply.putLong(range.getStart()).putLong(range.getEnd());
      reply.putInt(range.getIsExclusive() ? F_WRLCK : F_RDLCK).putInt(conflict.pid());
    }
  }

  /** F_SETLK, F_SETLKW and flock. */
  void set(Request request, boolean waits) {
    long inode = request.node();
    ProcessLock wanted = parse(request.body());
    boolean isUnlock = request.body().getInt(32) == F_UNLCK;
    request.reply();
    // The downgrade that may begin a use as shared memory fetches the pages itself.
    if (!wanted.range().getIsExclusive()
        && (isUnlock || !locks.isDowngrade(inode, wanted))
        && locks.mayGuardStores(
            inode, lock -> lock.owner() == wanted.owner() && lock.overlaps(wanted.range()))) {
      mapped.fetchForUnlock();
    }
    if (isUnlock) {
      locks.unlock(inode, wanted.owner(), wanted.range());
      return;
    }
    if (locks.isLocal(inode)
        && !locks.isDowngrade(inode, wanted)
        && mount.tryRefreshPages(inode)
        && locks.tryLockLocally(inode, wanted)) {
      return;
    }
    LockRequest.Builder waiter = LockRequest.newBuilder().setUnique(request.unique());
    synchronized (this) {
      if (!slots.hasRoom(1)) {
        throw new ErrnoException(Errno.ENOLCK);
      }
      if (request.defer()) {
        start(waiter.setLock(wanted.save(inode)).setWaits(waits).build(), request.pid());
      }
    }
  }

  /**
   * A close ({@code fuse_flush_in}) may end a lock that guards other files. The kernel has written
   * back the pages of this one.
   */
  void beforeClose(Request request) {
    long inode = request.node();
    long handle = request.body().getLong(0);
    long owner = request.body().getLong(16);
    if (mapped.files().containsOtherThan(inode)
        && locks.mayGuardStores(inode, lock -> lock.owner() == owner || lock.handle() == handle)) {
      mapped.fetchForUnlock();
    }
  }

  /** Takes on a request that the previous process deferred. */
  void start(LockRequest waiter) {
    start(waiter, ProcessLock.of(waiter.getLock()).pid());
  }

  private synchronized void start(LockRequest waiter, int pid) {
    waiters.put(waiter.getUnique(), waiter);
    slots.set(waiters.size());
    kernel.watch(waiter.getUnique(), pid, () -> abandon(waiter.getUnique()));
    Thread.ofVirtual().name("file-lock").start(() -> respond(waiter));
  }

  /** Releases the caller while its thread may still wait for the cluster. */
  private synchronized void abandon(long unique) {
    if (!isSaved && waiters.containsKey(unique) && abandoned.add(unique)) {
      kernel.respond(unique, Errno.EINTR);
    }
  }

  synchronized boolean hasWaiters() {
    return !waiters.isEmpty();
  }

  /** Returns the requests without a response, which get none from this process any more. */
  synchronized List<LockRequest> save() {
    isSaved = true;
    return waiters.values().stream().filter(each -> !abandoned.contains(each.getUnique())).toList();
  }

  private void respond(LockRequest waiter) {
    long unique = waiter.getUnique();
    SavedLock lock = waiter.getLock();
    int errno = Errno.EIO;
    try {
      errno =
          take(
              lock.getInode(),
              ProcessLock.of(lock),
              waiter.getWaits(),
              () -> kernel.isInterrupted(unique) || abandoned.contains(unique),
              () -> abandoned.contains(unique));
    } catch (ErrnoException e) {
      errno = e.errno();
    } catch (TrivetException e) {
      errno = VolumeFileSystem.errno(e.code());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      synchronized (this) {
        waiters.remove(unique);
        slots.set(waiters.size());
        kernel.unwatch(unique);
        if (!abandoned.remove(unique) && !isSaved) {
          kernel.respond(unique, errno);
        }
      }
    }
    if (errno == Errno.EINTR) {
      endWait(lock.getInode());
    }
  }

  private void endWait(long inode) {
    try {
      locks.endWait(inode);
    } catch (TrivetException _) {
      // The mount is fenced, and its place ends with its session.
    }
  }

  private int take(
      long inode,
      ProcessLock wanted,
      boolean waits,
      BooleanSupplier isInterrupted,
      BooleanSupplier isAbandoned)
      throws InterruptedException {
    if (locks.isDowngrade(inode, wanted)) {
      locks.beforeDowngrade(inode, () -> fetchPages.accept(inode));
    }
    boolean isTaken =
        waits
            ? locks.lock(
                inode, wanted, () -> isInterrupted.getAsBoolean() || session.isOver(), isAbandoned)
            : locks.tryLockAfterCloses(inode, wanted, isAbandoned);
    if (!isTaken) {
      return session.isOver() ? Errno.EIO : waits ? Errno.EINTR : Errno.EAGAIN;
    }
    mount.refreshPages(inode);
    return session.awaitCertain(isInterrupted) ? 0 : Errno.EIO;
  }

  private static ProcessLock parse(ByteBuffer body) {
    int type = body.getInt(32);
    LockRange range =
        LockRange.newBuilder()
            .setStart(body.getLong(16))
            .setEnd(body.getLong(24))
            .setIsExclusive(type == F_WRLCK)
            .setIsFlock((body.getInt(40) & FUSE_LK_FLOCK) != 0)
            .build();
    if (type < F_RDLCK
        || type > F_UNLCK
        || range.getStart() < 0
        || range.getEnd() < range.getStart()) {
      throw new ErrnoException(Errno.EINVAL);
    }
    return new ProcessLock(body.getLong(8), body.getLong(0), body.getInt(36), range);
  }
}
