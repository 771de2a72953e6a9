package dev.trivet.driver.docker;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toMap;

import dev.trivet.errors.ErrorCode;
import dev.trivet.metrics.MetricsPage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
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
  private final Map<String, LiveMount> byVolume = new HashMap<>();

  /** While set, nothing is mounted. Guarded by this object's lock, like the mounts. */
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
      synchronized (this) {
        requireRunning();
        mount = byVolume.computeIfAbsent(volume, _ -> begin(volume, with == null ? opener : with));
        switch (mount.state()) {
          case OPEN -> {
            if (!mayJoin.test(mount.userIds())) {
              return null;
            }
            mount.addUser(id);
            return mount.directory;
          }
          case DEAD -> {
            LOG.warn("the mount of volume {} is dead; mounting it again", volume);
            var _ = beginClosing(mount);
          }
          case OPENING, RESUMING, CLOSING -> {}
        }
        closing = mount.closing;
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
  synchronized void requireRunning() {
    if (isStopping) {
      throw ErrorCode.STOPPING.exception("the volume driver is stopping and accepts no new mounts");
    }
  }

  /**
   * Reverses one Mount of the id, and ends the mount if it was the last. An unknown id is ignored.
   */
  void unmount(String volume, String id, CallDeadline deadline) {
    closeIf(volume, deadline, mount -> mount.removeUser(id));
  }

  /** Ends a mount whatever its users. One that is still being made ends after the grace period. */
  void unmountAll(String volume, CallDeadline deadline) {
    closeIf(volume, deadline, mount -> mount.wasOpened() || mount.isResumed);
  }

  /**
   * Ends a mount that has no user.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_IN_USE if it has one
   */
  void release(String volume, CallDeadline deadline) {
    closeIf(
        volume,
        deadline,
        mount -> {
          if (mount.wasOpened() && mount.hasUsers()) {
            throw ErrorCode.VOLUME_IN_USE.exception(
                "volume " + volume + " has " + mount.countUsers() + " users on this server");
          }
          return mount.wasOpened();
        });
  }

  /** Ends the volume's mount if there is one, and the test, which runs under the lock, says so. */
  private void closeIf(String volume, CallDeadline deadline, Predicate<LiveMount> mustEnd) {
    CompletableFuture<Boolean> closing;
    synchronized (this) {
      LiveMount mount = byVolume.get(volume);
      if (mount == null || !mustEnd.test(mount)) {
        return;
      }
      closing = beginClosing(mount);
    }
    deadline.await(closing, "unmounting volume " + volume);
  }

  /** Where a volume is mounted, or empty. */
  synchronized String directoryOf(String volume) {
    LiveMount mount = byVolume.get(volume);
    return mount != null && mount.isMounted() ? mount.directory.toString() : "";
  }

  /** The state of the volume's mount on this server, for display; null if there is none. */
  synchronized @Nullable String stateOf(String volume) {
    LiveMount mount = byVolume.get(volume);
    return mount == null ? null : mount.describe();
  }

  void addMetrics(MetricsPage page) {
    List<LiveMount> open;
    synchronized (this) {
      open = byVolume.values().stream().filter(LiveMount::wasOpened).toList();
    }
    page.gauge("trivet_driver_mounts", "Volumes that are mounted on this server.", open.size());
    page.counter("trivet_driver_mount_failures_total", "Failed attempts to mount.", failures.get());
    open.stream()
        .sorted(Comparator.comparing(mount -> mount.volume))
        .limit(MAX_NAMED_MOUNTS)
        .forEach(mount -> mount.opened().addMetrics(page));
  }

  /** The session ids of the open mounts, by volume. */
  synchronized Map<String, Long> sessionIds() {
    return byVolume.values().stream()
        .filter(mount -> mount.isMounted())
        .collect(toMap(mount -> mount.volume, mount -> mount.opened().sessionId()));
  }

  /** How many ids use the volume here. */
  synchronized int usersOf(String volume) {
    LiveMount mount = byVolume.get(volume);
    return mount == null ? 0 : mount.countUsers();
  }

  /** The ids that use the volume's mount, unless that is dead. */
  Set<String> liveUsersOf(String volume) {
    return mountsById(volume).keySet();
  }

  /** The same, each with its number of Mounts. */
  synchronized Map<String, Integer> mountsById(String volume) {
    LiveMount mount = byVolume.get(volume);
    return mount != null && mount.isServed() ? mount.mountsById() : Map.of();
  }

  synchronized boolean isServed(String volume) {
    LiveMount mount = byVolume.get(volume);
    return mount != null && mount.isServed();
  }

  /** Whether the volume has a working mount here that keeps other servers out. */
  synchronized boolean isExclusive(String volume) {
    LiveMount mount = byVolume.get(volume);
    return mount != null && mount.state() == LiveMount.State.OPEN && !mount.opened().isShared();
  }

  /** See {@link VolumeStatus#MOUNTED_AT}. */
  synchronized @Nullable String mountedAt(String volume) {
    LiveMount mount = byVolume.get(volume);
    return mount == null ? "" : mount.mountedAt();
  }

  /** Takes over a mount of the previous driver, in the background. */
  void resume(String volume, Map<String, Integer> users, MountOpener resumer) {
    LiveMount mount = new LiveMount(volume, root.resolve(volume));
    synchronized (this) {
      mount.inheritUsers(users);
      byVolume.put(volume, mount);
    }
    work.execute(() -> open(mount, resumer));
  }

  /**
   * A new daemon unmounts once for each container that it keeps running, and never for those that
   * it has stopped after a crash.
   */
  synchronized void daemonRestarted() {
    byVolume.values().forEach(LiveMount::countUsersOnce);
    byVolume.values().forEach(LiveMount::doubtUsers);
  }

  /**
   * When one Mount of a copy fails, Docker 29 sends no Unmount for the container's other volumes.
   */
  synchronized void doubtUsersOf(Set<String> volumes) {
    volumes.stream().map(byVolume::get).filter(Objects::nonNull).forEach(LiveMount::doubtUsersOnce);
  }

  /** Ends the mounts whose Unmount may never come, once no container has had them for the grace. */
  void releaseAbandoned() {
    List<LiveMount> doubtful;
    synchronized (this) {
      doubtful = byVolume.values().stream().filter(LiveMount::mayBeAbandoned).toList();
    }
    for (LiveMount mount : doubtful) {
      boolean isInContainer = mount.opened().mayBeInContainer();
      synchronized (this) {
        if (isInContainer) {
          mount.usedNanos = System.nanoTime();
        } else if (mount.mayBeAbandoned()
            && System.nanoTime() - mount.usedNanos > grace.toNanos()) {
          LOG.info("no container has volume {} any more; unmounting it", mount.volume);
          var _ = beginClosing(mount);
        }
      }
    }
  }

  /** Rejects new mounts from now on, and returns the open ones that are in use. */
  synchronized List<OpenMount> stopMounting() {
    isStopping = true;
    return byVolume.values().stream()
        .filter(mount -> mount.wasOpened() && mount.hasUsers())
        .map(mount -> mount.opened())
        .toList();
  }

  synchronized void continueMounting() {
    isStopping = false;
  }

  /** Waits until every user has left, but no longer than the limit. */
  synchronized void awaitUnused(Duration limit) {
    long end = System.nanoTime() + limit.toNanos();
    try {
      // A daemon that restarts after a crash stops this driver, and sends no Unmount.
      byVolume.values().forEach(LiveMount::doubtUsers);
      for (LiveMount mount : byVolume.values()) {
        if (mount.hasUsers()) {
          LOG.info("volume {} is in use: waiting up to {}", mount.volume, limit);
        }
      }
      while (end - System.nanoTime() > 0
          && byVolume.values().stream().anyMatch(LiveMount::hasUsers)) {
        TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether an unmount has data for which the cluster has no room yet. */
  synchronized boolean isWaitingForRoom() {
    return byVolume.values().stream()
        .anyMatch(mount -> mount.wasOpened() && mount.opened().isWaitingForRoom());
  }

  /**
   * Ends every mount that is open and not suspended. Waits up to the limit, and beyond it for those
   * that need room for their data.
   */
  void closeAll(Duration limit) {
    List<CompletableFuture<Boolean>> all;
    synchronized (this) {
      all =
          byVolume.values().stream()
              .filter(mount -> mount.wasOpened() && !mount.opened().isSuspended())
              .map(this::beginClosing)
              .toList();
    }
    try {
      awaitClosed(CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)), limit);
    } catch (TimeoutException | ExecutionException e) {
      LOG.warn("not every volume was unmounted within {} ms", limit.toMillis(), e);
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
        "{} volume {} at {}",
        mount.isResumed ? "resumed" : "mounted",
        mount.volume,
        mount.directory);
    CompletableFuture.delayedExecutor(grace.toMillis(), TimeUnit.MILLISECONDS, work)
        .execute(() -> closeIfUnclaimed(mount));
  }

  private synchronized void forget(LiveMount mount) {
    byVolume.remove(mount.volume, mount);
    notifyAll();
  }

  private synchronized void closeIfUnclaimed(LiveMount mount) {
    if (!mount.hasUsers() && mount.closing == null) {
      LOG.info("no container claimed volume {}; unmounting it", mount.volume);
      var _ = beginClosing(mount);
    }
  }

  /** Called under the lock, for a mount that is open or being resumed. */
  private CompletableFuture<Boolean> beginClosing(LiveMount mount) {
    CompletableFuture<Boolean> closing = mount.closing;
    if (closing == null) {
      closing = mount.opening.handleAsync((opened, _) -> close(mount, opened), work);
      mount.closing = closing;
      mount.forgetUsers();
      notifyAll();
    }
    return closing;
  }

  private boolean close(LiveMount mount, @Nullable OpenMount opened) {
    try {
      if (opened != null) {
        opened.close();
        LOG.info("unmounted volume {}", mount.volume);
      }
      return true;
    } finally {
      forget(mount);
    }
  }
}
