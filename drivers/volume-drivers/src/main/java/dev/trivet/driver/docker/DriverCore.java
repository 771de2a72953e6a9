package dev.trivet.driver.docker;

import dev.trivet.client.TrivetClient;
import dev.trivet.common.PrivateDirectory;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.keeper.KeeperClient;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.metrics.MetricsPage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * What the Docker driver and the CSI driver have in common: this server's mounts, from resuming
 * those of the previous driver to leaving them to the next. Thread-safe.
 */
public final class DriverCore implements AutoCloseable {
  static final int CLOSE_SECONDS = 15;

  /**
   * How long a mount waits for the call that claims it. Swarm starts a task again after a few
   * seconds, perhaps on another server.
   */
  private static final Duration GRACE = Duration.ofSeconds(10);

  private static final Duration ABANDONED_CHECK = Duration.ofSeconds(2);

  /** Stands for all users of a driver that does not count them here. */
  private static final String ANY_USER = "any";

  private final KeeperClient keeper;
  private final LiveMounts mounts;
  private final MountHandover handover;
  private final MountOpener singleAttempt;
  private final Duty releaser;
  private volatile boolean isReplaced;

  DriverCore(KeeperClient keeper, LiveMounts mounts, MountOpener singleAttempt) {
    this.singleAttempt = singleAttempt;
    this.keeper = keeper;
    this.mounts = mounts;
    this.handover = new MountHandover(mounts, keeper);
    this.releaser =
        Duty.named("abandoned-mounts", Schedule.every(ABANDONED_CHECK))
            .running(mounts::releaseAbandoned);
  }

  /**
   * Resumes or detaches what the previous driver left, which must have ended or handed over.
   *
   * @param paths with a mount directory that has no symbolic links, as in the mount table
   * @param holder identifies this driver's mounts, for display
   * @param wait how long a mount waits for the cluster, or for another holder to release the volume
   */
  public static DriverCore start(
      DriverPaths paths, TrivetClient client, String holder, Duration wait) throws IOException {
    paths.createStateDirectory();
    // A container's user ids mean other accounts on the server. Docker hides its own volumes too.
    PrivateDirectory.create(paths.mounts());
    KeeperClient keeper = KeeperClient.start(paths);
    try {
      KernelMounts kernel = new KernelMounts(client, paths, keeper, holder, wait);
      LiveMounts mounts = new LiveMounts(kernel, paths.mounts(), GRACE);
      kernel.resumeAll(mounts);
      DriverCore core = new DriverCore(keeper, mounts, kernel::openOnce);
      DutyRunner.standalone().start(core.releaser);
      return core;
    } catch (IOException | RuntimeException e) {
      keeper.close();
      throw e;
    }
  }

  /** Whether a volume can have this name. Such a name stays inside the mount directory. */
  public static boolean isVolumeName(String name) {
    return VolumeDriver.NAME.matcher(name).matches();
  }

  SoleMounts soleMounts() {
    return new SoleMounts(mounts, singleAttempt);
  }

  LiveMounts mounts() {
    return mounts;
  }

  /** Returns the directory of the volume's mount. A missing or dead mount is made first. */
  public Path mount(String volume, Duration limit) {
    return mounts.mount(volume, ANY_USER, new CallDeadline(limit));
  }

  /** Ends the volume's mount, if any, however often it was requested. */
  public void unmount(String volume, Duration limit) {
    mounts.unmountAll(volume, new CallDeadline(limit));
  }

  /** Whether the volume has a mount that works or is still being resumed. */
  public boolean isServed(String volume) {
    return mounts.isServed(volume);
  }

  public void addMetrics(MetricsPage page) {
    mounts.addMetrics(page);
  }

  /**
   * Leaves the mounts to a driver that is waiting for them.
   *
   * @throws dev.trivet.errors.TrivetException NOT_PERMITTED if a working mount would be lost; all
   *     then continue
   */
  public void handOver() {
    handover.suspendForSuccessor();
    isReplaced = true;
    mounts.closeAll(Duration.ofSeconds(2));
    keeper.close();
  }

  /**
   * Serves until no container uses a volume, for a limited time. Mounts that are still in use are
   * then left to the next driver if a keeper is running, and unmounted otherwise.
   */
  public void drain(Duration limit) {
    if (isReplaced) {
      return;
    }
    if (!handover.isPossible()) {
      var _ = mounts.stopMounting();
    }
    mounts.awaitUnused(limit);
    handover.suspendForStop();
    mounts.closeAll(Duration.ofSeconds(CLOSE_SECONDS));
  }

  /** Call {@link #drain} or {@link #handOver} first. */
  @Override
  public void close() {
    releaser.close();
    keeper.close();
  }
}
