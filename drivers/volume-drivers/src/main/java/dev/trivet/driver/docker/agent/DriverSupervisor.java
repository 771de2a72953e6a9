package dev.trivet.driver.docker.agent;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.DockerVolume;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the driver's container running with the wanted settings.
 *
 * <p>A running driver is replaced by renaming it and starting the new one alongside it. The new one
 * takes the mounts over once it can reach the cluster, and the old one then exits. Without a keeper
 * it cannot hand over, and is replaced only while no volume is in use.
 */
final class DriverSupervisor {
  /** What serves the volumes. */
  enum State {
    /** The wanted driver. */
    CURRENT,
    /** The previous driver, until the wanted one has taken over. */
    HANDING_OVER,
    /** A driver with other settings and without a keeper. */
    OUTDATED,
    /** Nothing yet. */
    STARTING
  }

  private static final String DRIVER = "/containers/" + DriverContainer.NAME;
  private static final String PREVIOUS_NAME = DriverContainer.NAME + "-previous";
  private static final String PREVIOUS = "/containers/" + PREVIOUS_NAME;

  /** Asks only this driver, so that a warning is about it. */
  private static final String OWN_VOLUMES =
      "filters=%7B%22driver%22:%5B%22" + DriverContainer.DRIVER + "%22%5D%7D";

  private final DockerApi docker;
  private final Consumer<String> log;

  DriverSupervisor(DockerApi docker, Consumer<String> log) {
    this.docker = docker;
    this.log = log;
  }

  /** Whether the driver's container is running. One cheap request. */
  boolean isRunning() {
    DockerContainer found = docker.findContainer(DriverContainer.NAME);
    return found != null && found.state().isRunning();
  }

  /**
   * Takes the next step towards the wanted driver. Each step may be interrupted and repeated.
   *
   * @param hasKeeper whether the keeper is running
   */
  State reconcile(DriverContainer wanted, boolean hasKeeper) throws IOException {
    DockerContainer previous = docker.findContainer(PREVIOUS_NAME);
    boolean isPreviousServing = isSteady(previous);
    if (previous != null && !isPreviousServing) {
      docker.delete(PREVIOUS + "?force=1&v=1");
    }
    DockerContainer found = docker.findContainer(DriverContainer.NAME);
    if (found != null && wanted.describes(found)) {
      if (!found.state().isRunning()) {
        start(wanted);
      }
      return isPreviousServing
          ? State.HANDING_OVER
          : isSteady(found) ? State.CURRENT : State.STARTING;
    }
    if (found != null) {
      boolean isServing = isSteady(found) && !isPreviousServing;
      if (isServing && hasKeeper) {
        log.accept("replacing the driver: its settings changed");
        docker.change(DRIVER + "/update", Json.parse("{\"RestartPolicy\":{\"Name\":\"no\"}}"));
        docker.change(DRIVER + "/rename?name=" + PREVIOUS_NAME, null);
        isPreviousServing = true;
      } else if (isServing && areVolumesInUse()) {
        return State.OUTDATED;
      } else {
        log.accept("replacing the driver: its settings changed");
        docker.change(DRIVER + "/stop?t=" + DriverContainer.STOP_SECONDS, null);
        docker.delete(DRIVER + "?force=1&v=1");
      }
    }
    docker.change(
        "/containers/create?name=" + DriverContainer.NAME, Json.parse(wanted.createBody()));
    start(wanted);
    return isPreviousServing ? State.HANDING_OVER : State.STARTING;
  }

  /**
   * Whether the driver responds to Docker, which it does only once it has taken the keeper's
   * descriptors.
   */
  boolean responds() {
    return ownVolumes().warnings().isEmpty();
  }

  private DockerVolume.Listing ownVolumes() {
    return docker.volumes(OWN_VOLUMES);
  }

  /** A container that keeps crashing does not serve any mount. */
  private static boolean isSteady(@Nullable DockerContainer container) {
    return container != null && container.state().isSteady();
  }

  /** Secrets are copied before each start, because the agent may have died after the create. */
  private void start(DriverContainer wanted) throws IOException {
    if (!wanted.access().files().isEmpty()) {
      byte[] tar = Archive.of(Path.of("/"), Access.DIRECTORY);
      docker.upload("PUT", DRIVER + "/archive?path=/", new ByteArrayInputStream(tar), tar.length);
    }
    docker.change(DRIVER + "/start", null);
  }

  /** Only the driver knows of a container that is just starting: its volumes are mounted. */
  private boolean areVolumesInUse() {
    if (docker.containers(DockerApi.ALL).stream()
        .anyMatch(container -> !VolumeUsers.volumesOf(container.mounts()).isEmpty())) {
      return true;
    }
    DockerVolume.Listing listing = ownVolumes();
    // If the driver cannot respond, Docker warns and lists what it remembers.
    return listing.warnings().isEmpty()
        && listing.volumes().stream().anyMatch(each -> !each.mountpoint().isEmpty());
  }
}
