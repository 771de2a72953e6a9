package dev.trivet.files.locks;

import com.google.common.collect.Maps;
import dev.trivet.errors.Errno;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.feed.ChangeFollower;
import dev.trivet.files.feed.MountUpdater;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.posix.LockRanges;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The file locks of a mount's processes. Conflicts among them are decided here. Unless the mount
 * owns the file, the cluster also keeps the ranges that they hold and decides conflicts with other
 * mounts.
 *
 * <p>Locks carry data: buffered writes are committed before a lock is given up, and all earlier
 * changes are applied before one is granted. Thread-safe.
 */
public final class FileLocks {

  private static final int STRIPES = 64;
  private static final long CANCELLATION_CHECK_MILLIS = 50;

  /** After releasing a lock that another mount waits for, this one lets it go first. */
  private static final Duration YIELD = Duration.ofMillis(10);

  /**
   * Outlasts the session of a holder that is cut off while it closes. The limit is not a time,
   * because an outage of the cluster also delays the holder's release.
   */
  private static final int MAX_CLOSING_CHECKS = 1500;

  /** A mount that has given way asks again after this time, in case the other never comes. */
  private static final Duration GAVE_WAY_RETRY = Duration.ofMillis(250);

  /** The leader keeps the place of a waiter that asks this often. */
  private static final Duration PLACE_RENEWAL = Duration.ofSeconds(1);

  private static final Duration CLOSING_CHECK = Duration.ofMillis(20);

  /** Serializes the changes of some files' locks. */
  private static final class Stripe {
    final ReentrantLock lock = LockOrder.newLock(LockRank.FILE_LOCKS);
    final AtomicLong changes = new AtomicLong();
    volatile long yieldsUntilNanos = System.nanoTime();

    /** Counts the requests that gave way to an earlier waiter of another mount. */
    final AtomicLong givenWay = new AtomicLong();
  }

  private final ChangeFollower follower;
  private final GrantedLocks granted;
  private final ClusterLocks cluster;
  private final SharedMemoryGuard memory = new SharedMemoryGuard();
  private final List<Stripe> stripes = Stream.generate(Stripe::new).limit(STRIPES).toList();

  /** By inode; the lists are never changed. */
  private final Map<Long, List<ProcessLock>> held = new ConcurrentHashMap<>();

  private final SqliteGuard sqlite = new SqliteGuard(held.values());

  /** A file's mark changes under its stripe's lock. */
  private final ClosingMarks marks = new ClosingMarks();

  /** The handles for which {@link #released} is running. */
  private final Set<Long> releasing = ConcurrentHashMap.newKeySet();

  private volatile BooleanSupplier isBacklogged = () -> false;

  private final Semaphore fileSlots = new Semaphore(LockRanges.MAX_FILES);

  public FileLocks(Changes changes, OpenFiles files, MountUpdater updates) {
    this.follower = changes.store().follower();
    this.granted = new GrantedLocks(changes.store(), updates);
    this.cluster = new ClusterLocks(changes, files, granted);
  }

  /** Sets the test of whether requests, and so a last close, may be waiting in the kernel. */
  public void setBacklogTest(BooleanSupplier isBacklogged) {
    this.isBacklogged = isBacklogged;
  }

  /** A lock that conflicts with the given one; null if there is none. */
  public @Nullable ProcessLock test(long inode, ProcessLock wanted) {

    ProcessLock local = localConflict(inode, wanted);
    if (local != null || isLocal(inode)) {
      return local;
    }
    MountUpdateResult result =
        granted.update(update(inode, List.of(wanted)).setIsTest(true).build());
    if (!result.hasConflict()) {
      return null;
    }
    sqlite.conflicted(inode, wanted);
    return new ProcessLock(0, 0, 0, result.getConflict());
  }

  /** Whether locks of a file need no request now. */
  public boolean isLocal(long inode) {
    return cluster.isLocal(inode);
  }

  /**
   * Takes a lock unless another one conflicts.
   *
   * @throws ErrnoException ENOLCK beyond the limits
   */
  public boolean tryLock(long inode, ProcessLock wanted) {
    return tryLock(inode, wanted, () -> false);
  }

  /**
   * Like the other {@code tryLock}, for a caller that may be released meanwhile.
   *
   * @param isAbandoned if true once the lock is taken, the lock is given back
   */
  public boolean tryLock(long inode, ProcessLock wanted, BooleanSupplier isAbandoned) {
    return attempt(inode, wanted, false, isAbandoned);
  }

  /**
   * As {@link #tryLock}, but also fails unless the file's locks are {@linkplain #isLocal local}.
   */
  public boolean tryLockLocally(long inode, ProcessLock wanted) {
    return change(inode, () -> isLocal(inode) && tryLock(inode, wanted));
  }

  /**
   * As {@link #tryLock}, but first waits for the fate of an flock whose holder has just closed a
   * descriptor. The kernel reports the last close only after it has returned.
   */
  public boolean tryLockAfterCloses(long inode, ProcessLock wanted, BooleanSupplier isAbandoned)
      throws InterruptedException {
    int checks = 0;
    long mark = ClosingMarks.NONE;
    while (!tryLock(inode, wanted, isAbandoned)) {
      if (!wanted.range().getIsFlock()
          || isAbandoned.getAsBoolean()
          || ++checks > MAX_CLOSING_CHECKS) {
        return false;
      }
      ProcessLock holder = test(inode, wanted);
      if (holder != null) {
        if (!holder.isClosing() || ClosingMarks.isRenewal(mark, holder.closingMark())) {
          return false;
        }
        mark = holder.closingMark();
        Thread.sleep(CLOSING_CHECK);
      }
    }
    return true;
  }

  /** Waits for a lock. Returns false if the wait was cancelled. Deadlocks are not detected. */
  public boolean lock(long inode, ProcessLock wanted, BooleanSupplier isCancelled)
      throws InterruptedException {
    return lock(inode, wanted, isCancelled, () -> false);
  }

  /** Like the other {@code lock}, for a caller that may be released meanwhile. */
  public boolean lock(
      long inode, ProcessLock wanted, BooleanSupplier isCancelled, BooleanSupplier isAbandoned)
      throws InterruptedException {
    Stripe stripe = stripe(inode);
    while (true) {
      TimeUnit.NANOSECONDS.sleep(stripe.yieldsUntilNanos - System.nanoTime());
      long seen = events(stripe);
      long givenWay = stripe.givenWay.get();
      if (attempt(inode, wanted, true, isAbandoned)) {
        return true;
      }
      long end =
          System.nanoTime()
              + (stripe.givenWay.get() == givenWay ? PLACE_RENEWAL : GAVE_WAY_RETRY).toNanos();
      synchronized (this) {
        while (events(stripe) == seen
            && !isCancelled.getAsBoolean()
            && System.nanoTime() - end < 0) {
          wait(CANCELLATION_CHECK_MILLIS);
        }
      }
      if (isCancelled.getAsBoolean()) {
        return false;
      }
    }
  }

  /** Gives up the place that a cancelled {@link #lock} has among the waiters of other mounts. */
  public void endWait(long inode) {
    cluster.endWait(inode);
  }

  /** Rises whenever a lock of the stripe may have become free. */
  private long events(Stripe stripe) {
    LockEpoch epoch = follower.status().getLockEpoch();
    return stripe.changes.get() + follower.lockEvents() + epoch.getIndex() + epoch.getTerm();
  }

  /** Makes the waiters check for events. */
  public synchronized void wake() {
    notifyAll();
  }

  private boolean attempt(
      long inode, ProcessLock wanted, boolean waits, BooleanSupplier isAbandoned) {
    if (wanted.range().getIsFlock() && wanted.range().getIsExclusive()) {
      // As in Linux, an upgrade first gives up the shared lock, so that two cannot deadlock.
      remove(
          inode,
          lock ->
              lock.owner() == wanted.owner()
                  && lock.range().getIsFlock()
                  && !lock.range().getIsExclusive());
    }
    return change(
        inode,
        () -> {
          List<ProcessLock> before = locks(inode);
          if (localConflict(inode, wanted) != null
              || !replace(inode, ProcessLock.with(before, wanted), wanted, waits)) {
            return false;
          }
          // The caller's close may have come already, and found nothing to unlock.
          if (isAbandoned.getAsBoolean()) {
            // A downgrade stays until that close, because other mounts may share the range now.
            if (before.stream().noneMatch(wanted::weakens)) {
              replace(inode, before);
            }
            return false;
          }
          return true;
        });
  }

  /** Whether {@link #beforeDowngrade} must precede this lock. SQLite has a guard of its own. */
  public boolean isDowngrade(long inode, ProcessLock wanted) {
    return SharedMemoryGuard.isDowngrade(locks(inode), wanted)
        && !memory.contains(inode)
        && !sqlite.hasConnection(List.of(wanted));
  }

  /**
   * Whether an exclusive lock that meets a condition may guard stores into a mapping, which the
   * next holder must see. SQLite's locks guard none, and a guarded file stays on this mount.
   */
  public boolean mayGuardStores(long inode, Predicate<ProcessLock> condition) {
    List<ProcessLock> locks = locks(inode);
    return locks.stream()
            .anyMatch(lock ->
                lock.range().getIsExclusive()
                    && condition.test(lock)
                    && !SqliteGuard.isOfDatabase(lock))
        && !memory.contains(inode)
        && !sqlite.hasConnection(locks);
  }

  /** As {@link SharedMemoryGuard#beforeDowngrade}. */
  public void beforeDowngrade(long inode, Runnable fetchPages) {
    memory.beforeDowngrade(inode, fetchPages);
  }

  /** Guards a file that turns out to be shared memory. */
  public void pagesWrittenBack(long inode) {
    if (memory.isNeeded(inode, locks(inode)) && !sqlite.hasConnection(locks(inode))) {
      change(inode, () -> memory.isNeeded(inode, locks(inode)) && guard(inode));
    }
  }

  /** Fails if another mount shares a lock already. The front end reports what follows. */
  private boolean guard(long inode) {
    memory.add(inode);
    if (!isLocal(inode) && granted.update(update(inode, locks(inode)).build()).hasConflict()) {
      memory.remove(inode);
    }
    return memory.contains(inode);
  }

  /** Gives up an owner's locks in a range. */
  public void unlock(long inode, long owner, LockRange range) {
    if (locks(inode).stream().anyMatch(lock -> lock.owner() == owner)) {
      change(inode, () -> replace(inode, ProcessLock.without(locks(inode), owner, range)));
    }
  }

  /** A process has closed a descriptor of a file, which ends its fcntl locks on it. */
  public void closed(long inode, long owner) {
    remove(inode, lock -> lock.owner() == owner && !lock.range().getIsFlock());
  }

  /** A descriptor of a handle is being closed. If it is the last, {@link #released} follows. */
  public void closing(long inode, long handle) {
    if (locks(inode).stream()
        .anyMatch(lock -> lock.handle() == handle && lock.range().getIsFlock())) {
      change(inode, () -> mark(inode, handle));
    }
  }

  private boolean mark(long inode, long handle) {
    long mark = marks.closed(inode);
    try {
      return rewrite(
          inode,
          lock -> lock.handle() == handle || lock.isClosing() ? lock.withClosingMark(mark) : lock);
    } finally {
      // The lifetime starts after the commit, which may have waited for the cluster.
      marks.closed(inode);
    }
  }

  /** Unmarks the flocks whose closed descriptor was not the last one. Called at each tick. */
  public void expireCloses() {
    List<Long> expired = isBacklogged.getAsBoolean() ? List.of() : marks.tick();
    for (long inode : expired) {
      change(inode, () -> marks.isExpired(inode) && unmark(inode));
    }
  }

  private boolean unmark(long inode) {
    marks.remove(inode);
    return rewrite(
        inode,
        lock -> releasing.contains(lock.handle()) ? lock : lock.withClosingMark(ClosingMarks.NONE));
  }

  private boolean rewrite(long inode, UnaryOperator<ProcessLock> rule) {
    return replace(inode, locks(inode).stream().map(rule).toList());
  }

  /** The last descriptor of a handle was closed. */
  public void released(long inode, long handle) {
    releasing.add(handle);
    try {
      remove(inode, lock -> lock.handle() == handle);
    } finally {
      releasing.remove(handle);
    }
  }

  private void remove(long inode, Predicate<ProcessLock> condition) {
    if (locks(inode).stream().anyMatch(condition)) {
      change(
          inode, () -> replace(inode, locks(inode).stream().filter(condition.negate()).toList()));
    }
  }

  public boolean isEmpty() {
    return held.isEmpty();
  }

  /** All locks that are held, for the process that resumes the mount. */
  public List<SavedLock> save() {
    return held.entrySet().stream()
        .flatMap(file -> file.getValue().stream().map(lock -> lock.save(file.getKey())))
        .map(lock -> lock.toBuilder().setGuardsMemory(memory.contains(lock.getInode())).build())
        .toList();
  }

  /**
   * Takes over the locks of the previous process, and reports them. Called before any other method.
   */
  public void restore(List<SavedLock> saved) {
    held.putAll(
        saved.stream()
            .collect(
                Collectors.groupingBy(
                    SavedLock::getInode,
                    Collectors.mapping(ProcessLock::of, Collectors.toList()))));
    fileSlots.acquireUninterruptibly(held.size());
    held.keySet().forEach(marks::closed);
    saved.stream().filter(SavedLock::getGuardsMemory).forEach(lock -> memory.add(lock.getInode()));
    granted.replaceAll(
        Maps.toMap(held.keySet(), inode -> update(inode, locks(inode)).getRangesList()));
  }

  /** Reports the mount's locks if the cluster has begun a new epoch. Called at each tick. */
  public void reportIfDue() {
    var _ = granted.reportedEpoch();
  }

  /** Whether a file has a lock, or one is being requested. */
  public boolean isInUse(long inode) {
    return granted.mayHave(inode) || held.containsKey(inode);
  }

  /** The files that have locks. */
  public Set<Long> lockedFiles() {
    return Collections.unmodifiableSet(held.keySet());
  }

  /**
   * Gives a file's locks to the cluster. It must be paused or unowned, so that later ones go there
   * too.
   */
  public void publish(long inode) {
    change(
        inode,
        () -> {
          if (held.containsKey(inode) && !cluster.contains(inode)) {
            granted.update(update(inode, locks(inode)).setIsHeld(true).build());
          }
          return true;
        });
  }

  /**
   * Runs a request to be alone while no lock changes. If it is granted, the cluster keeps no locks
   * any more.
   */
  public void becomeAlone(BooleanSupplier request) {
    stripes.forEach(stripe -> stripe.lock.lock());
    try {
      if (request.getAsBoolean() && !granted.isEmpty()) {
        granted.replaceAll(Map.of());
      }
    } finally {
      stripes.forEach(stripe -> stripe.lock.unlock());
    }
  }

  private boolean change(long inode, BooleanSupplier change) {
    ReentrantLock lock = stripe(inode).lock;
    lock.lock();
    try {
      return change.getAsBoolean();
    } finally {
      lock.unlock();
    }
  }

  private boolean replace(long inode, List<ProcessLock> after) {
    return replace(inode, after, null, false);
  }

  /**
   * Returns false if another mount holds a conflicting lock.
   *
   * @param wanted the lock that is being taken, if any
   */
  private boolean replace(
      long inode, List<ProcessLock> after, @Nullable ProcessLock wanted, boolean waits) {
    List<ProcessLock> before = locks(inode);
    LockUpdate.Builder update = update(inode, after).setWaits(waits);
    if (waits && wanted != null) {
      update.setAwaited(memory.published(inode, wanted.range()));
    }
    boolean isNewFile = before.isEmpty() && !after.isEmpty();
    if (update.getRangesCount() > LockRanges.MAX_RANGES || (isNewFile && !fileSlots.tryAcquire())) {
      throw new ErrnoException(Errno.ENOLCK);
    }
    boolean givesUp = !after.containsAll(before);
    MountUpdateResult result;
    try {
      result =
          cluster.replace(
              update, wanted == null ? null : memory.published(inode, wanted.range()), givesUp);
    } catch (ErrnoException e) {
      fileSlots.release(isNewFile ? 1 : 0);
      throw e;
    }
    if (result.getWasAwaited()) {
      stripe(inode).yieldsUntilNanos = System.nanoTime() + YIELD.toNanos();
    }
    if (result.hasConflict()) {
      fileSlots.release(isNewFile ? 1 : 0);
      if (result.getGaveWay()) {
        stripe(inode).givenWay.incrementAndGet();
      } else if (wanted != null) {
        memory.conflicted(inode, wanted, new ProcessLock(0, 0, 0, result.getConflict()), waits);
      }
      return false;
    }
    if (!after.isEmpty()) {
      held.put(inode, after);
    } else if (held.remove(inode) != null) {
      fileSlots.release();
      memory.remove(inode);
      marks.remove(inode);
    }
    if (givesUp) {
      stripe(inode).changes.incrementAndGet();
      wake();
    }
    return true;
  }

  private @Nullable ProcessLock localConflict(long inode, ProcessLock wanted) {
    return locks(inode).stream().filter(wanted::conflictsWith).findFirst().orElse(null);
  }

  private List<ProcessLock> locks(long inode) {
    return held.getOrDefault(inode, List.of());
  }

  private Stripe stripe(long inode) {
    return stripes.get(Math.floorMod(inode, STRIPES));
  }

  private LockUpdate.Builder update(long inode, List<ProcessLock> locks) {
    Stream<LockRange> ranges = locks.stream().map(lock -> memory.published(inode, lock.range()));
    if (sqlite.hasConnection(locks)) {
      // First, so that F_GETLK on another mount reports it.
      ranges = Stream.concat(Stream.of(SqliteGuard.EXCLUSIVE), ranges);
    }
    return LockUpdate.newBuilder().setInode(inode).addAllRanges(ranges.distinct().toList());
  }
}
