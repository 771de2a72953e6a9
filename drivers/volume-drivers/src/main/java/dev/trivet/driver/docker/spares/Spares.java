package dev.trivet.driver.docker.spares;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.kernel.DeferredLinks;
import dev.trivet.proto.log.VolumeRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas that wait on this server. Docker does not say which container a Mount is for, so a
 * Mount is taken for that of the oldest starting task that has none yet. A wrong guess can fail a
 * task, which swarm replaces, but never gives a volume to two.
 *
 * <p>Replicas that start together would mix their Mounts, and each would wait for a link of
 * another. So their first Mounts are held until all have arrived, and then pass one container at a
 * time. Thread-safe.
 */
public final class Spares implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Spares.class);

  /** Each has two virtual threads here, and one thread in Docker. */
  private static final int MAX_REPLICAS = 200;

  /** How long other replicas on this server may take to reach their first Mount. */
  private static final Duration NEIGHBOR_LIMIT = Duration.ofSeconds(10);

  private static final Duration NEIGHBOR_INTERVAL = Duration.ofMillis(200);

  /** No volume's name begins with a dot. */
  private static final String LINKS = ".spares";

  /** The cluster's volumes. */
  public interface Catalog {
    /** Reads the volume from the cluster. */
    VolumeRecord get(String name);

    /** Whether the volume had spares when it was last read. Does not block. */
    boolean hasSpares(String name);

    /** The names for which {@link #hasSpares} is true. */
    List<String> withSpares();
  }

  private final Path mountsDirectory;
  private final LocalDocker docker;
  private final Catalog catalog;
  private final LocalMounts mounts;
  private final Duty updater;
  private final LostServers lostServers;

  /**
   * By the id of their task. One that has ended stays while the swarm lists its task as starting.
   */
  @GuardedBy("this") private final Map<String, Replica> replicas = new HashMap<>();

  /** The latest tasks whose Mount was rejected. The swarm lists them as starting for a moment. */
  @GuardedBy("this") private final Queue<String> rejected = EvictingQueue.create(MAX_REPLICAS);

  /** The volumes of the Mounts in progress that belong to no replica yet. */
  @GuardedBy("this") private final Multiset<String> firstMounts = HashMultiset.create();

  @GuardedBy("this") private @Nullable DeferredLinks links;

  @GuardedBy("this") private boolean isClosed;

  private Spares(
      Path mountsDirectory,
      Path dockerSocket,
      Catalog catalog,
      LocalMounts mounts,
      LostServers lostServers) {
    this.mountsDirectory = mountsDirectory;
    this.docker = new LocalDocker(dockerSocket);
    this.catalog = catalog;
    this.mounts = mounts;
    OutdatedHolders holders =
        new OutdatedHolders(
            docker, () -> catalog.withSpares().stream().filter(mounts::isInUse).toList());
    this.updater = holders.duty();
    this.lostServers = lostServers;
  }

  /** Docker gets no request until a volume has spares. */
  public static Spares start(
      Path mountsDirectory,
      Path dockerSocket,
      Catalog catalog,
      LocalMounts mounts,
      LostServers lostServers) {
    Spares spares = new Spares(mountsDirectory, dockerSocket, catalog, mounts, lostServers);
    DutyRunner.standalone().start(spares.updater);
    return spares;
  }

  /**
   * Handles a container's first Mount of a volume with spares, without waiting for the volume.
   *
   * @return null if the container is no replica of a service
   * @throws dev.trivet.errors.TrivetException DOCKER_FAILED if the swarm does not respond
   */
  public @Nullable Path mount(String volume, String mountId) {
    synchronized (this) {
      // A takeover must not need the swarm.
      for (Replica replica : replicas.values()) {
        if (replica.mayClaim(volume) || replica.expectsMount(volume)) {
          return replica.mount(volume, mountId, links());
        }
      }
      firstMounts.add(volume);
    }
    try {
      return mountFirst(volume, mountId);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception("the volume driver is stopping", e);
    } finally {
      synchronized (this) {
        firstMounts.remove(volume);
      }
    }
  }

  private @Nullable Path mountFirst(String volume, String mountId) throws InterruptedException {
    LocalDocker.Self self = docker.self();
    if (self.id().isEmpty()) {
      return null;
    }
    if (!self.isManager()) {
      throw ErrorCode.NOT_PERMITTED.exception(
          "volume %s has spares, which run only on the swarm's managers; give its service the constraint 'node.role == manager'"
              .formatted(volume));
    }
    long began = System.nanoTime();
    while (true) {
      List<Task> starting = new ArrayList<>(docker.startingTasks(self.id(), volume));
      // A task with a health check counts as starting until that passes.
      starting.removeIf(task -> docker.hasStarted(task.id()));
      if (starting.isEmpty()) {
        return null;
      }
      lostServers.start();
      Service owner = VolumeOwner.of(volume, docker.services()).orElse(null);
      synchronized (this) {
        List<Task> candidates = withoutMount(starting);
        if (isClosed
            || isUnambiguous(candidates, volume)
            || System.nanoTime() - began > NEIGHBOR_LIMIT.toNanos()) {
          return assign(candidates, volume, mountId, owner);
        }
      }
      Thread.sleep(NEIGHBOR_INTERVAL);
    }
  }

  /** Forgets the replicas that are over, and returns the tasks that have had no Mount. */
  @GuardedBy("this") private List<Task> withoutMount(List<Task> starting) {
    Map<String, Task> listed = Maps.uniqueIndex(starting, Task::id);
    replicas.entrySet().removeIf(entry -> mayForget(entry.getValue(), listed.get(entry.getKey())));
    Set<String> known = Sets.union(replicas.keySet(), Set.copyOf(rejected));
    return starting.stream().filter(task -> !known.contains(task.id())).toList();
  }

  /**
   * Whether, after the response to a first Mount, the next Mount can come only from the same
   * container. A container sends one at a time.
   */
  @GuardedBy("this") private boolean isUnambiguous(List<Task> candidates, String volume) {
    List<Task> wanted = candidates.stream().filter(Task::isWanted).toList();
    List<String> volumes =
        wanted.stream().flatMap(task -> ServiceView.volumesOf(task).stream()).toList();
    int arrived = Multisets.filter(firstMounts, volumes::contains).size();
    return arrived >= wanted.size()
        && replicas.values().stream()
            .filter(replica -> replica.volumes().contains(volume))
            .noneMatch(replica -> replica.volumes().stream().anyMatch(replica::expectsMount));
  }

  @GuardedBy("this") private Path assign(
      List<Task> candidates, String volume, String mountId, @Nullable Service owner) {
    if (isClosed) {
      throw ErrorCode.STOPPING.exception("the volume driver is stopping and accepts no new mounts");
    }
    if (candidates.isEmpty()) {
      throw ErrorCode.VOLUME_IN_USE.exception(
          "volume %s has spares, so only one container of its service may use it"
              .formatted(volume));
    }
    Task task = candidates.getFirst();
    if (owner != null && !owner.id().equals(task.serviceId())) {
      rejected.add(task.id());
      throw ErrorCode.VOLUME_IN_USE.exception(
          "volume %s has spares, so only the service %s may use it"
              .formatted(volume, owner.name()));
    }
    return add(task, volume, mountId);
  }

  /**
   * A task that is about to end sends no further Mount, and must not be given that of its
   * successor.
   */
  private static boolean mayForget(Replica replica, @Nullable Task listed) {
    return replica.isOver() && (listed == null || (listed.isWanted() && !replica.wasCancelled()));
  }

  @GuardedBy("this") private Path add(Task task, String volume, String mountId) {
    if (replicas.size() >= MAX_REPLICAS) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception(
          MAX_REPLICAS + " replicas are waiting on this server, which is the limit");
    }
    List<String> volumes =
        ServiceView.volumesOf(task).stream()
            .filter(name -> name.equals(volume) || catalog.hasSpares(name))
            .toList();
    Replica replica = new Replica(task, volumes, catalog::get, mounts, docker, lostServers::isLost);
    Path path = replica.mount(volume, mountId, links());
    replicas.put(task.id(), replica);
    replica.start();
    return path;
  }

  @GuardedBy("this") private DeferredLinks links() {
    try {
      if (links == null || !links.isMounted()) {
        links = DeferredLinks.mount(mountsDirectory.resolve(LINKS));
      }
      return links;
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot mount the directory in which spares wait: " + e.getMessage(), e);
    }
  }

  /** An unknown id is ignored. */
  public synchronized void unmount(String volume, String mountId) {
    replicas.values().forEach(replica -> replica.unmount(volume, mountId));
  }

  /** The volumes for which a spare is ready on this server, by name. */
  public synchronized List<String> awaitedVolumes() {
    return replicas.values().stream()
        .filter(Replica::isReadySpare)
        .flatMap(replica -> replica.volumes().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /** Fails the waiting tasks, which swarm then replaces. */
  @Override
  public void close() {
    updater.close();
    // Swarm must not hold these failures against a version that runs.
    for (Service service : servicesWithStuckUpdates()) {
      try {
        StuckUpdates.end(docker, service);
      } catch (TrivetException e) {
        LOG.debug("failed to end the update of {}: {}", service.name(), e.getMessage());
        break;
      }
    }
    cancelAll();
  }

  private synchronized List<Service> servicesWithStuckUpdates() {
    return replicas.values().stream()
        .flatMap(replica -> Stream.ofNullable(replica.viewWhileWaiting()))
        .filter(StuckUpdates::hasNothingToWaitFor)
        .flatMap(view -> Stream.ofNullable(view.service()))
        .distinct()
        .toList();
  }

  private synchronized void cancelAll() {
    isClosed = true;
    replicas.values().forEach(replica -> replica.cancel("the driver is stopping"));
    if (links != null) {
      links.close();
      links = null;
    }
  }
}
