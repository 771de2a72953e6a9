package dev.trivet.driver.docker;

import dev.trivet.driver.docker.keeper.KeeperClient;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.mount.ResumableMount;
import dev.trivet.mount.kernel.MountCopies;
import dev.trivet.proto.resume.MountUsers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A kernel mount of the driver, with what the keeper and the next driver need of it. */
final class KernelMount implements OpenMount {
  private static final Logger LOG = LoggerFactory.getLogger(KernelMount.class);

  /**
   * The names of a mount's descriptors in the keeper.
   *
   * @param device distinguishes the mount from an earlier one that a container still holds
   */
  record Names(String volume, @Nullable String device) {
    String anchor() {
      return volume + " " + device;
    }

    String queue() {
      return anchor() + " queue";
    }
  }

  private final Names names;
  private final ResumableMount.Place place;
  private final ResumableMount mount;
  private final KeeperClient keeper;

  /**
   * Whether it was closed or suspended. Guarded by this object's lock, because Docker may unmount
   * during a handover.
   */
  private boolean hasEnded;

  private volatile boolean isSuspended;

  KernelMount(Names names, ResumableMount.Place place, ResumableMount mount, KeeperClient keeper) {
    this.names = names;
    this.place = place;
    this.mount = mount;
    this.keeper = keeper;
  }

  private static Path usersFile(ResumableMount.Place place) {
    return place.state().resolve("users");
  }

  /** If the users are unknown, the mount gets one that is released once no container has it. */
  static Map<String, Integer> loadUsers(ResumableMount.Place place) {
    try {
      return MountUsers.parseFrom(Files.readAllBytes(usersFile(place))).getCountsMap();
    } catch (IOException _) {
      return Map.of("unknown", 1);
    }
  }

  @Override
  public void saveUsers(Map<String, Integer> users) {
    Path file = usersFile(place);
    try {
      byte[] content = MountUsers.newBuilder().putAllCounts(users).build().toByteArray();
      Path next = Files.write(file.resolveSibling("users.new"), content);
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      LOG.warn("failed to write {}", file, e);
      // An outdated list would let the next driver unmount under a container.
      var _ = file.toFile().delete();
    }
  }

  @Override
  public boolean isAlive() {
    return isSuspended || mount.mount().isServed();
  }

  @Override
  public boolean isShared() {
    return mount.isShared();
  }

  @Override
  public boolean isConnected() {
    return mount.isConnected();
  }

  @Override
  public boolean isLockedOut() {
    return mount.isLockedOut();
  }

  @Override
  public boolean isWaitingForRoom() {
    return mount.isWaitingForRoom();
  }

  @Override
  public boolean mayBeInContainer() {
    return names.device() == null || MountCopies.mayExist(names.device(), place.mountpoint());
  }

  @Override
  public long mountedMillis() {
    return mount.mountedMillis();
  }

  @Override
  public long sessionId() {
    return mount.sessionId();
  }

  @Override
  public void addMetrics(MetricsPage page) {
    mount.mount().addMetrics(page);
  }

  @Override
  public synchronized boolean pause(Duration limit) throws InterruptedException {
    return !hasEnded && isAlive() && mount.pause(limit);
  }

  @Override
  public void unpause() {
    mount.unpause();
  }

  @Override
  public synchronized void suspend() {
    try {
      if (!hasEnded) {
        keeper.put(names.queue(), mount.duplicateQueue());
        hasEnded = true;
        isSuspended = true;
        mount.suspend();
      }
    } catch (IOException e) {
      LOG.error("failed to hand over the mount of volume {}", names.volume(), e);
      keeper.drop(names.queue());
    }
  }

  @Override
  public boolean isSuspended() {
    return isSuspended;
  }

  @Override
  public synchronized void close() {
    try {
      if (!hasEnded) {
        hasEnded = true;
        keeper.drop(names.anchor());
        mount.close();
      }
    } catch (IOException e) {
      LOG.warn("failed to delete {}", place.state(), e);
    }
  }
}
