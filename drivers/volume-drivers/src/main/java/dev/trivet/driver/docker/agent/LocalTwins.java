package dev.trivet.driver.docker.agent;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.LocalVolume;
import dev.trivet.docker.model.MountPoint;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Keeps containers off a local volume that hides the Trivet volume of its name. Docker makes such a
 * <em>twin</em> for a container that names no driver, whenever no driver confirms the name.
 */
final class LocalTwins {
  /** A tar archive of an empty directory: its header and two blocks that mark the end. */
  private static final int EMPTY_ARCHIVE_BYTES = 3 * 512;

  /** What to do about a twin. */
  enum Action {
    /** It is somebody's own volume, whose name Trivet's has taken. */
    LEAVE,
    /** It was made in the place of Trivet's, and has files now that must not be deleted. */
    STOP_CONTAINERS,
    /** It is empty. */
    REMOVE
  }

  private final DockerApi docker;
  private final Function<String, Optional<Instant>> creationInCluster;
  private final Consumer<String> log;

  /** The twins of the last check that are known to have files. */
  private final Set<LocalVolume> withFiles = new HashSet<>();

  /**
   * @param creationInCluster when the Trivet volume of a name was created, if there is one
   */
  LocalTwins(
      DockerApi docker,
      Function<String, Optional<Instant>> creationInCluster,
      Consumer<String> log) {
    this.docker = docker;
    this.creationInCluster = creationInCluster;
    this.log = log;
  }

  /** Returns whether it has stopped a container, which swarm will start again. */
  boolean check() {
    List<LocalVolume> local = docker.localVolumes();
    withFiles.retainAll(local);
    boolean hasStopped = false;
    for (LocalVolume volume : local) {
      Optional<Instant> created = creationInCluster.apply(volume.name());
      // One with options, such as an NFS share, was made on purpose.
      if (created.isPresent() && !volume.hasOptions()) {
        hasStopped |= check(volume, created.get());
      }
    }
    return hasStopped;
  }

  private boolean check(LocalVolume twin, Instant createdInCluster) {
    List<DockerContainer> users = usersOf(twin);
    if (users.isEmpty()) {
      return false;
    }
    boolean isEmpty = !withFiles.contains(twin) && isEmpty(twin, users.getFirst());
    if (!isEmpty) {
      withFiles.add(twin);
    }
    Action action = decide(twin, users, isEmpty, createdInCluster);
    if (action == Action.LEAVE) {
      return false;
    }
    List<DockerContainer> running =
        users.stream().filter(user -> user.state().isRunning()).toList();
    for (DockerContainer user : running) {
      log.accept(
          ("stopping container %s: it has a local volume %s instead of Trivet's. If that stays,"
                  + " save its files, and remove its containers and the volume on this server")
              .formatted(user.name(), twin.name()));
      docker.kill(user.id());
    }
    // A container can have written until it was killed. A plain one is its owner's to remove.
    if (action == Action.REMOVE
        && users.stream().allMatch(DockerContainer::isTask)
        && isEmpty(twin, users.getFirst())) {
      for (DockerContainer user : users) {
        docker.delete("/containers/" + user.id());
      }
      docker.delete("/volumes/" + twin.name());
      log.accept("removed the empty local volume " + twin.name());
    }
    return !running.isEmpty();
  }

  static Action decide(
      LocalVolume twin, List<DockerContainer> users, boolean isEmpty, Instant createdInCluster) {
    if (users.stream()
        .flatMap(user -> user.requestedMounts().stream())
        .anyMatch(mount ->
            mount.source().equals(twin.name()) && mount.driver().equals(LocalVolume.DRIVER))) {
      return Action.LEAVE;
    }
    if (isEmpty) {
      return Action.REMOVE;
    }
    // Stacks and Compose projects label their own volumes. Docker 20.10 gives the time of the last
    // change for that of the creation, so the containers are asked too.
    boolean isOwn =
        twin.hasLabels()
            || twin.createdAt().plusSeconds(1).isBefore(createdInCluster)
            || users.stream()
                .map(user -> user.state().startedAt())
                .anyMatch(at -> at.isAfter(Instant.EPOCH) && at.isBefore(createdInCluster));
    return isOwn ? Action.LEAVE : Action.STOP_CONTAINERS;
  }

  private List<DockerContainer> usersOf(LocalVolume twin) {
    List<DockerContainer> users = new ArrayList<>();
    String query = "all=1&" + Daemon.filter("volume", twin.name());
    for (ContainerSummary listed : docker.containers(query)) {
      DockerContainer user = docker.findContainer(listed.id());
      if (user != null && pathOf(twin, user).isPresent()) {
        users.add(user);
      }
    }
    return users;
  }

  private static Optional<String> pathOf(LocalVolume twin, DockerContainer user) {
    return user.mounts().stream()
        .filter(
            mount -> mount.name().equals(twin.name()) && mount.driver().equals(LocalVolume.DRIVER))
        .map(MountPoint::destination)
        .findFirst();
  }

  /** The driver cannot see Docker's directory, so it asks for the files through a container. */
  private boolean isEmpty(LocalVolume twin, DockerContainer user) {
    String path = URLEncoder.encode(pathOf(twin, user).orElseThrow(), StandardCharsets.UTF_8);
    return user.requestedMounts().stream()
            .noneMatch(mount -> mount.source().equals(twin.name()) && !mount.subpath().isEmpty())
        && !docker.isLongerThan(
            "/containers/%s/archive?path=%s".formatted(user.id(), path), EMPTY_ARCHIVE_BYTES);
  }
}
