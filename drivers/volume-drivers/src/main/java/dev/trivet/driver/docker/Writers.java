package dev.trivet.driver.docker;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.MountPoint;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Decides whether a Mount may join the other users of an exclusive volume on this server.
 *
 * <p>Docker does not say which container a Mount is for. But it lists a container before it starts
 * it, and keeps it locked against inspection from before its first Mount until it runs. So a Mount
 * is safe if at most one container that runs or is locked can write: it is then for a reader, for
 * another path of that writer, or for a container that is only being created. Thread-safe.
 */
final class Writers {
  /** A daemon that starts its containers serves no requests yet. */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(3);

  /** A slow daemon makes an idle container count as locked, which only delays the Mount. */
  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(1);

  private final DaemonAddress address;

  Writers(Path dockerSocket) {
    this.address = new DaemonAddress.Unix(dockerSocket);
  }

  /**
   * Why a Mount must not join the volume's users now; empty if it may.
   *
   * @param isUser whether its id is one of them, as when a daemon starts its containers again
   */
  Optional<String> objection(String volume, boolean isUser) {
    List<ContainerSummary> containers;
    try {
      containers = containersOf(volume);
    } catch (TrivetException e) {
      return isUser
          ? Optional.empty()
          : Optional.of("another has it, and Docker does not say which: " + e.getMessage());
    }
    return objection(volume, containers, this::isIdle);
  }

  /** The name of the stopped container that a Mount is for; empty if it may be for another. */
  Optional<String> stoppedCaller(String volume) {
    try {
      return stoppedCaller(containersOf(volume), this::isIdle);
    } catch (TrivetException _) {
      return Optional.empty();
    }
  }

  static Optional<String> stoppedCaller(
      List<ContainerSummary> containers, Predicate<ContainerSummary> isIdle) {
    // Finding out that a container is locked is slow, so the others are checked last.
    return containers.stream()
        .filter(each -> each.isStopped() && !isIdle.test(each))
        .findFirst()
        .filter(_ ->
            containers.stream()
                .allMatch(each -> each.isStopped() || each.isRunning() || isIdle.test(each)))
        .map(ContainerSummary::name);
  }

  /**
   * Those of the volume's new containers that meet a condition, and that Docker is starting now.
   */
  List<ContainerSummary> starting(String volume, Predicate<ContainerSummary> condition) {
    return containersOf(volume).stream()
        .filter(each -> !each.hasStarted() && condition.test(each) && !isIdle(each))
        .toList();
  }

  /** The other volumes of the containers that have this one and do not run. */
  Set<String> volumesBeside(String volume) {
    try {
      return volumesBeside(volume, containersOf(volume));
    } catch (TrivetException _) {
      // A daemon that does not respond is starting, and copies nothing.
      return Set.of();
    }
  }

  static Set<String> volumesBeside(String volume, List<ContainerSummary> containers) {
    return containers.stream()
        .filter(container -> !container.isRunning())
        .flatMap(container -> container.mounts().stream())
        .map(MountPoint::name)
        .filter(name -> !name.equals(volume))
        .collect(Collectors.toSet());
  }

  private List<ContainerSummary> containersOf(String volume) {
    try (Daemon daemon = new Daemon(address, LIST_TIMEOUT)) {
      return new DockerApi(daemon).containers("all=1&" + Daemon.filter("volume", volume));
    }
  }

  /**
   * @param containers those that have the volume, the newest first
   * @param isIdle whether a container neither runs nor is locked
   */
  static Optional<String> objection(
      String volume, List<ContainerSummary> containers, Predicate<ContainerSummary> isIdle) {
    if (containers.isEmpty()) {
      return Optional.of("Docker is creating another, and may be copying its image's files");
    }
    List<ContainerSummary> writers = new ArrayList<>(containers);
    writers.removeIf(container -> !writes(container, volume));
    // The newest is usually the locked one, which is slow to find out.
    for (ContainerSummary container : List.copyOf(writers).reversed()) {
      if (writers.size() > 1 && !container.isRunning() && isIdle.test(container)) {
        writers.remove(container);
      }
    }
    return writers.size() <= 1
        ? Optional.empty()
        : Optional.of(
            writers.reversed().stream()
                .map(ContainerSummary::name)
                .collect(Collectors.joining(" and ", "it is wanted by ", "")));
  }

  private static boolean writes(ContainerSummary container, String volume) {
    return container.mounts().stream()
        .anyMatch(mount -> mount.name().equals(volume) && mount.isWritable());
  }

  private boolean isIdle(ContainerSummary listed) {
    try (Daemon daemon = new Daemon(address, LOCK_TIMEOUT)) {
      DockerContainer container = new DockerApi(daemon).findContainer(listed.id());
      return container == null || !container.state().isSteady();
    } catch (TrivetException _) {
      return false;
    }
  }
}
