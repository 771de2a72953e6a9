package dev.trivet.driver.docker;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toMap;
import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.ErrorCode;
import dev.trivet.metrics.MetricsPage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The mounts of this server, at most one per volume, and the mount ids that use each.
 *
 * <p>Docker may give up waiting for a slow mount. It then never unmounts it, and while the mount
 * stays no other server can have the volume. So a mount that is not claimed within a grace period
 * is closed again.
 *
 * <p>An id identifies a container, which may mount more than once. The mount ends when every Mount
 * of every id has had its Unmount.
 *
 * <p>Mounting and unmounting run on their own virtual threads, outside the lock, and continue after
 * the call that started them has returned.
 */
final class LiveMounts {
  private static final Logger LOG = LoggerFactory.getLogger(LiveMounts.class);

  /** Further mounts get no metrics of their own. */
  private static final int MAX_NAMED_MOUNTS = 100;

  private final MountOpener opener;
  private final AtomicLong failures = new AtomicLong();
  private final Path root;
  private final Duration grace;
  private final Executor work = task -> Thread.ofVirtual().name("trivet-mount").start(task);
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition userLeft = lock.newCondition();
  private final Map<String, LiveMount> byVolume = new HashMap<>();

  /** While set, nothing is mounted. Guarded by the lock. */
  private boolean isStopping;

  /**
   * @param root each volume is mounted on the directory of its name in here
   * @param grace how long an unclaimed mount is kept
   */
  LiveMounts(MountOpener opener, Path root, Duration grace) {
    this.opener = opener;
    this.root = root;
    this.grace = grace;
  }

  /**
   * Makes the mount, or finds it, and counts the id as its user, once more if it is one.
   *
   * @throws dev.trivet.errors.TrivetException STOPPING once {@link #stopMounting} was called
   */
  Path mount(String volume, String id, CallDeadline deadline) {
    return requireNonNull(tryMount(volume, id, deadline, null, _ -> true));
  }

  /**
   * As {@link #mount}, with conditions.
   *
   * @param with makes a missing mount; null for the usual way
   * @param mayJoin gets the mount's users; if it is false, the result is null
   */
  @Nullable Path tryMount(
      String volume,
      String id,
      CallDeadline deadline,
      @Nullable MountOpener with,
      Predicate<Set<String>> mayJoin) {
    while (true) {
      LiveMount mount;
      CompletableFuture<Boolean> closing;
      lock.lock();
      try {
        requireRunning();
        mount = byVolume.computeIfAbsent(volume, _ -> begin(volume, with == null ? opener : with));
        if (mount.closing == null && mount.isOpen()) {
          if (mount.opening.join().isAlive()) {
            if (!mayJoin.test(mount.userIds())) {
              return null;
            }
            mount.addUser(id);
            return mount.directory;
          }
          LOG.warn(
              getMarker("LiveMounts.the-mount-of-volume-is-dead-it-is-made-anew"),
              "the mount of volume {} is dead; mounting it again",
              volume);
          var _ = beginClosing(mount);
        }
        closing = mount.closing;
      } finally {
        lock.unlock();
      }
      if (closing != null) {
        deadline.await(closing, "unmounting the last mount of volume " + volume);
      } else {
        // If a mount cannot be resumed, a new one is made.
        deadline.await(
            mount.isResumed ? mount.opening.exceptionally(_ -> null) : mount.opening,
            "mounting volume " + volume);
      }
    }
  }

  /** Throws STOPPING once {@link #stopMounting} was called. */
  void requireRunning() {
    lock.lock();
    try {
      if (isStopping) {
        throw ErrorCode.STOPPING.exception(
            "the volume driver is stopping and accepts no new mounts");
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Reverses one Mount of the id, and ends the mount if it was the last. An unknown id is ignored.
   */
  void unmount(String volume, String id, CallDeadline deadline) {
    CompletableFuture<Boolean> closing;
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      if (mount == null || !mount.removeUser(id)) {
        return;
      }
      closing = beginClosing(mount);
    } finally {
      lock.unlock();
    }
    deadline.await(closing, "unmounting volume " + volume);
  }

  /** Ends a mount whatever its users. One that is still being made ends after the grace period. */
  void unmountAll(String volume, CallDeadline deadline) {
    CompletableFuture<Boolean> closing;
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      if (mount == null || !(mount.isOpen() || mount.isResumed)) {
        return;
      }
      closing = beginClosing(mount);
    } finally {
      lock.unlock();
    }
    deadline.await(closing, "unmounting volume " + volume);
  }

  /**
   * Ends a mount that has no user.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_IN_USE if it has one
   */
  void release(String volume, CallDeadline deadline) {
    CompletableFuture<Boolean> closing;
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      if (mount == null || !mount.isOpen()) {
        return;
      }
      if (mount.hasUsers()) {
        throw ErrorCode.VOLUME_IN_USE.exception(
            "volume " + volume + " has " + mount.countUsers() + " users on this server");
      }
      closing = beginClosing(mount);
    } finally {
      lock.unlock();
    }
    deadline.await(closing, "unmounting volume " + volume);
  }

  /** Where a volume is mounted, or empty. */
  String directoryOf(String volume) {
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      return mount != null && mount.closing == null && mount.isOpen()
          ? mount.directory.toString()
          : "";
    } finally {
      lock.unlock();
    }
  }

  /** The state of the volume's mount on this server, for display; null if there is none. */
  @Nullable String stateOf(String volume) {
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      return mount == null ? null : mount.state();
    } finally {
      lock.unlock();
    }
  }

  void addMetrics(MetricsPage page) {
    List<LiveMount> open;
    lock.lock();
    try {
      open = byVolume.values().stream().filter(LiveMount::isOpen).toList();
    } finally {
      lock.unlock();
    }
    page.gauge("trivet_driver_mounts", "Volumes that are mounted on this server.", open.size());
    page.counter("trivet_driver_mount_failures_total", "Failed attempts to mount.", failures.get());
    open.stream()
        .sorted(Comparator.comparing(mount -> mount.volume))
        .limit(MAX_NAMED_MOUNTS)
        .forEach(mount -> mount.opening.join().addMetrics(page));
  }

  /** The session ids of the open mounts, by volume. */
  Map<String, Long> sessionIds() {
    lock.lock();
    try {
      return byVolume.values().stream()
          .filter(mount -> mount.isOpen() && mount.closing == null)
          .collect(toMap(mount -> mount.volume, mount -> mount.opening.join().sessionId()));
    } finally {
      lock.unlock();
    }
  }

  /** How many ids use the volume here. */
  int usersOf(String volume) {
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      return mount == null ? 0 : mount.countUsers();
    } finally {
      lock.unlock();
    }
  }

  /** The ids that use the volume's mount, unless that is dead. */
  Set<String> liveUsersOf(String volume) {
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      return mount == null || "".equals(mount.mountedAt()) ? Set.of() : mount.userIds();
    } finally {
      lock.unlock();
    }
  }

  /** Whether the volume has a working mount here that keeps other servers out. */
  boolean isExclusive(String volume) {
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      return mount != null
          && mount.isOpen()
          && mount.closing == null
          && mount.opening.join().isAlive()
          && !mount.opening.join().isShared();
    } finally {
      lock.unlock();
    }
  }

  /** See {@link VolumeStatus#MOUNTED_AT}. */
  @Nullable String mountedAt(String volume) {
    lock.lock();
    try {
      LiveMount mount = byVolume.get(volume);
      return mount == null ? "" : mount.mountedAt();
    } finally {
      lock.unlock();
    }
  }

  /** Takes over a mount of the previous driver, in the background. */
  void resume(String volume, Map<String, Integer> users, MountOpener resumer) {
    LiveMount mount = new LiveMount(volume, root.resolve(volume));
    lock.lock();
    try {
      mount.inheritUsers(users);
      byVolume.put(volume, mount);
    } finally {
      lock.unlock();
    }
    work.execute(() -> open(mount, resumer));
  }

  /**
   * A new daemon unmounts once for each container that it keeps running, and never for those that
   * it has stopped after a crash.
   */
  void daemonRestarted() {
    lock.lock();
    try {
      byVolume.values().forEach(LiveMount::countUsersOnce);
      byVolume.values().forEach(LiveMount::doubtUsers);
    } finally {
      lock.unlock();
    }
  }

  /** Ends the mounts whose Unmount may never come, once no container has had them for the grace. */
  void releaseAbandoned() {
    List<LiveMount> doubtful;
    lock.lock();
    try {
      doubtful = byVolume.values().stream().filter(LiveMount::mayBeAbandoned).toList();
    } finally {
      lock.unlock();
    }
    for (LiveMount mount : doubtful) {
      boolean isInContainer = mount.opening.join().mayBeInContainer();
      lock.lock();
      try {
        if (isInContainer) {
          mount.usedNanos = System.nanoTime();
        } else if (mount.mayBeAbandoned()
            && System.nanoTime() - mount.usedNanos > grace.toNanos()) {
          LOG.info(
              getMarker("LiveMounts.abandoned"),
              "no container has volume {} any more; unmounting it",
              mount.volume);
          var _ = beginClosing(mount);
        }
      } finally {
        lock.unlock();
      }
    }
  }

  /** Rejects new mounts from now on, and returns the open ones that are in use. */
  List<OpenMount> stopMounting() {
    lock.lock();
    try {
      isStopping = true;
      return byVolume.values().stream()
          .filter(mount -> mount.isOpen() && mount.hasUsers())
          .map(mount -> mount.opening.join())
          .toList();
    } finally {
      lock.unlock();
    }
  }

  void continueMounting() {
    lock.lock();
    try {
      isStopping = false;
    } finally {
      lock.unlock();
    }
  }

  /** Waits until every user has left, but no longer than the limit. */
  void awaitUnused(Duration limit) {
    long left = limit.toNanos();
    lock.lock();
    try {
      // A daemon that restarts after a crash stops this driver, and sends no Unmount.
      byVolume.values().forEach(LiveMount::doubtUsers);
      for (LiveMount mount : byVolume.values()) {
        if (mount.hasUsers()) {
          LOG.info(
              getMarker("LiveMounts.volume-is-in-use-waiting-up-to"),
              "volume {} is in use: waiting up to {}",
              mount.volume,
              limit);
        }
      }
      while (left > 0 && byVolume.values().stream().anyMatch(LiveMount::hasUsers)) {
        left = userLeft.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      lock.unlock();
    }
  }

  /** Whether an unmount has data for which the cluster has no room yet. */
  boolean isWaitingForRoom() {
    lock.lock();
    try {
      return byVolume.values().stream()
          .anyMatch(mount -> mount.isOpen() && mount.opening.join().isWaitingForRoom());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Ends every mount that is open and not suspended. Waits up to the limit, and beyond it for those
   * that need room for their data.
   */
  void closeAll(Duration limit) {
    List<CompletableFuture<Boolean>> all;
    lock.lock();
    try {
      all =
          byVolume.values().stream()
              .filter(mount -> mount.isOpen() && !mount.opening.join().isSuspended())
              .map(this::beginClosing)
              .toList();
    } finally {
      lock.unlock();
    }
    try {
      awaitClosed(CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)), limit);
    } catch (TimeoutException | ExecutionException e) {
      LOG.warn(
          getMarker("LiveMounts.not-every-volume-was-unmounted-within-ms"),
          "not every volume was unmounted within {} ms",
          limit.toMillis(),
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void awaitClosed(CompletableFuture<Void> all, Duration limit)
      throws ExecutionException, InterruptedException, TimeoutException {
    while (true) {
      try {
        all.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        return;
      } catch (TimeoutException e) {
        if (!isWaitingForRoom()) {
          throw e;
        }
      }
    }
  }

  /** Called under the lock. */
  private LiveMount begin(String volume, MountOpener with) {
    LiveMount mount = new LiveMount(volume, root.resolve(volume));
    work.execute(() -> open(mount, with));
    return mount;
  }

  private void open(LiveMount mount, MountOpener with) {
    OpenMount opened;
    try {
      opened = with.open(mount.volume, mount.directory);
    } catch (Throwable e) {
      // Waiters get the failure, even a JVM error. The next call retries.
      failures.incrementAndGet();
      forget(mount);
      mount.opening.completeExceptionally(e);
      return;
    }
    mount.opening.complete(opened);
    LOG.info(
        getMarker("LiveMounts.mounted-volume-at"),
        "{} volume {} at {}",
        mount.isResumed ? "resumed" : "mounted",
        mount.volume,
        mount.directory);
    CompletableFuture.delayedExecutor(grace.toMillis(), TimeUnit.MILLISECONDS, work)
        .execute(() -> closeIfUnclaimed(mount));
  }

  private void forget(LiveMount mount) {
    lock.lock();
    try {
      byVolume.remove(mount.volume, mount);
      userLeft.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void closeIfUnclaimed(LiveMount mount) {
    lock.lock();
    try {
      if (!mount.hasUsers() && mount.closing == null) {
        LOG.info(
            getMarker("LiveMounts.nobody-claimed-volume-it-is-unmounted"),
            "no container claimed volume {}; unmounting it",
            mount.volume);
        var _ = beginClosing(mount);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Called under the lock, for a mount that is open or being resumed. */
  private CompletableFuture<Boolean> beginClosing(LiveMount mount) {
    CompletableFuture<Boolean> closing = mount.closing;
    if (closing == null) {
      closing = mount.opening.handleAsync((opened, _) -> close(mount, opened), work);
      mount.closing = closing;
      mount.forgetUsers();
      userLeft.signalAll();
    }
    return closing;
  }

  private boolean close(LiveMount mount, @Nullable OpenMount opened) {
    try {
      if (opened != null) {
        opened.close();
        LOG.info(getMarker("LiveMounts.unmounted-volume"), "unmounted volume {}", mount.volume);
      }
      return true;
    } finally {
      forget(mount);
    }
  }
}
