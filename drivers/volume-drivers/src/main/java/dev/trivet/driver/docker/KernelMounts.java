package dev.trivet.driver.docker;

import dev.trivet.client.TrivetClient;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.keeper.KeeperClient;
import dev.trivet.mount.ResumableMount;
import dev.trivet.mount.WriteBudget;
import dev.trivet.mount.kernel.Descriptor;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.proto.log.DriverMountOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes this process's kernel mounts, and resumes those of the previous driver. Needs root. */
final class KernelMounts implements MountOpener {
  private static final Logger LOG = LoggerFactory.getLogger(KernelMounts.class);

  private final TrivetClient client;
  private final DriverPaths paths;
  private final KeeperClient keeper;
  private final String holder;
  private final Duration wait;
  private final WriteBudget budget = WriteBudget.ofHeap();

  /**
   * @param holder identifies this driver's mounts, for display
   * @param wait how long a mount waits for the cluster, or for another holder to release the volume
   */
  KernelMounts(
      TrivetClient client, DriverPaths paths, KeeperClient keeper, String holder, Duration wait) {
    this.client = client;
    this.paths = paths;
    this.keeper = keeper;
    this.holder = holder;
    this.wait = wait;
  }

  /** Starts resuming the mounts that the keeper holds, and detaches all others. */
  void resumeAll(LiveMounts mounts) throws IOException {
    Map<String, Descriptor> kept = keeper.descriptors();
    Set<String> unused = new HashSet<>(kept.keySet());
    for (Path directory : Mounts.below(paths.mounts())) {
      String volume = paths.mounts().relativize(directory).toString();
      KernelMount.Names names = new KernelMount.Names(volume, Mounts.deviceAt(directory));
      Descriptor anchor = kept.get(names.anchor());
      if (anchor == null || !unused.remove(names.anchor())) {
        detach(directory);
        continue;
      }
      unused.remove(names.queue());
      mounts.resume(
          volume,
          KernelMount.loadUsers(place(volume)),
          (_, _) -> resume(names, anchor, kept.get(names.queue())));
    }
    unused.forEach(keeper::drop);
  }

  private OpenMount resume(KernelMount.Names names, Descriptor anchor, @Nullable Descriptor queue)
      throws IOException {
    ResumableMount.Place place = place(names.volume());
    try {
      ResumableMount mount = ResumableMount.resume(client, place, budget, anchor, queue);
      return new KernelMount(names, place, mount, keeper);
    } catch (IOException | RuntimeException e) {
      LOG.error(
          "cannot resume the mount of volume {}; its containers get errors until they restart: {}",
          names.volume(),
          e.getMessage());
      keeper.drop(names.anchor());
      keeper.drop(names.queue());
      detachBelow(place.mountpoint());
      place.forget();
      throw e;
    } finally {
      // From now on a request that was read must fail if this process dies.
      keeper.drop(names.queue());
    }
  }

  private ResumableMount.Place place(String volume) {
    return new ResumableMount.Place(
        paths.mounts().resolve(volume), paths.stateDirectory().resolve(volume));
  }

  private static void detachBelow(Path root) throws IOException {
    for (Path stale : Mounts.below(root)) {
      detach(stale);
    }
  }

  /** No process serves the mount, so the kernel reports "transport endpoint is not connected". */
  private static void detach(Path stale) throws IOException {
    int errno = Mounts.detach(stale);
    if (errno != 0) {
      throw new IOException("cannot detach the old mount " + stale + ": errno " + errno);
    }
    LOG.info("detached {}, which an earlier process left", stale);
  }

  @Override
  public OpenMount open(String volume, Path directory) throws IOException {
    return open(volume, directory, wait);
  }

  /** As {@link #open(String, Path)}, but fails at once if the volume is in use. */
  OpenMount openOnce(String volume, Path directory) throws IOException {
    return open(volume, directory, Duration.ZERO);
  }

  private OpenMount open(String volume, Path directory, Duration limit) throws IOException {
    detachBelow(directory);
    Files.createDirectories(directory);
    ResumableMount.Place place = place(volume);
    ResumableMount mount = Retries.within(limit, () -> mount(volume, place));
    KernelMount.Names names = new KernelMount.Names(volume, mount.device());
    try {
      keeper.put(names.anchor(), mount.duplicateAnchor());
    } catch (IOException e) {
      mount.close();
      throw e;
    }
    return new KernelMount(names, place, mount, keeper);
  }

  private ResumableMount mount(String volume, ResumableMount.Place place) throws IOException {
    DriverMountOptions stored = client.volumes().get(volume).getDriverMountOptions();
    MountOptions options = new MountOptions(stored.getReadOnly(), stored.getSuid());
    return ResumableMount.open(client, volume, place, holder, budget, options);
  }
}
