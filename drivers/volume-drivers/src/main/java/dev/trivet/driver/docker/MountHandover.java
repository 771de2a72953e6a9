package dev.trivet.driver.docker;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.driver.docker.keeper.KeeperClient;
import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.stream.Gatherers;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Leaves this driver's mounts to the next one: first all are paused, then all are suspended. */
final class MountHandover {
  private static final Logger LOG = LoggerFactory.getLogger(MountHandover.class);
  static final Duration PAUSE_LIMIT = Duration.ofSeconds(10);

  private record Attempt(OpenMount mount, boolean isPaused) {}

  private final LiveMounts mounts;
  private final KeeperClient keeper;

  @GuardedBy("this") private final HandoverRule rule = new HandoverRule();

  MountHandover(LiveMounts mounts, KeeperClient keeper) {
    this.mounts = mounts;
    this.keeper = keeper;
  }

  /** Whether mounts can outlive this process. */
  boolean isPossible() {
    return keeper.check();
  }

  /** Suspends the mounts that can be, because this process must end. */
  synchronized void suspendForStop() {
    List<OpenMount> open = mounts.stopMounting();
    if (isPossible()) {
      suspend(pause(open));
    }
  }

  /**
   * Suspends all mounts for a successor that can reach the cluster. {@link HandoverRule} says which
   * may be left out.
   *
   * @throws dev.trivet.errors.TrivetException NOT_PERMITTED if a working mount would be lost; all
   *     mounts then continue
   */
  synchronized void suspendForSuccessor() {
    if (mounts.isWaitingForRoom()) {
      throw ErrorCode.NOT_PERMITTED.exception("an unmount is waiting for room on the disks");
    }
    List<OpenMount> open = mounts.stopMounting();
    if (!open.isEmpty() && !isPossible()) {
      mounts.continueMounting();
      throw ErrorCode.NOT_PERMITTED.exception("volumes are mounted, and no keeper is running");
    }
    List<Attempt> attempts = pause(open);
    if (!rule.allows(
        attempts.stream().filter(each -> !each.isPaused()).map(Attempt::mount).toList())) {
      open.forEach(OpenMount::unpause);
      mounts.continueMounting();
      throw ErrorCode.NOT_PERMITTED.exception("a mount could not commit its changes in time");
    }
    suspend(attempts);
  }

  private static List<Attempt> pause(List<OpenMount> open) {
    return open.stream()
        .gather(Gatherers.mapConcurrent(Math.max(1, open.size()), MountHandover::pause))
        .toList();
  }

  private static Attempt pause(OpenMount mount) {
    try {
      return new Attempt(mount, mount.pause(PAUSE_LIMIT));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return new Attempt(mount, false);
    }
  }

  private static void suspend(List<Attempt> attempts) {
    List<Thread> threads =
        attempts.stream()
            .filter(Attempt::isPaused)
            .map(each -> Thread.startVirtualThread(each.mount()::suspend))
            .toList();
    threads.forEach(Uninterruptibles::joinUninterruptibly);
    if (!threads.isEmpty()) {
      LOG.info("left {} mounts to the next driver", threads.size());
    }
  }
}
