package dev.trivet.driver.docker.spares;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import dev.trivet.duties.Duty;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops a container that has a volume with spares when its service's settings change. Swarm may
 * begin its update with a spare, and would wait for that to run before it stops the next replica.
 * Confined to one thread.
 */
final class OutdatedHolders {
  private static final Logger LOG = LoggerFactory.getLogger(OutdatedHolders.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration DEFAULT_GRACE = Duration.ofSeconds(10);

  /** How much longer than its settings explain an update may take before it counts as stuck. */
  private static final Duration UPDATE_MARGIN = Duration.ofSeconds(10);

  /** Finding a volume's owner lists all services. */
  private static final int ROUNDS_PER_OWNER_CHECK = 8;

  private static final class Holder {
    final Task task;
    long rounds;

    /** The update that has had nothing to wait for in the last {@link #idleRounds}. */
    Service.@Nullable Update idleUpdate;

    long idleRounds;

    Holder(Task task) {
      this.task = task;
    }
  }

  private final LocalDocker docker;
  private final Supplier<List<String>> heldVolumes;

  /** The containers that are being stopped, each by a thread of its own. */
  private final Set<String> stopping = ConcurrentHashMap.newKeySet();

  /** Those of the last round, by volume. */
  private final Map<String, Holder> holders = new HashMap<>();

  /**
   * @param heldVolumes the volumes with spares that this server has mounted
   */
  OutdatedHolders(LocalDocker docker, Supplier<List<String>> heldVolumes) {
    this.docker = docker;
    this.heldVolumes = heldVolumes;
  }

  /** Not started yet. */
  Duty duty() {
    return Duty.named("outdated-holders", Schedule.timeCritical(INTERVAL)).running(this::checkAll);
  }

  private void checkAll() {
    List<String> volumes = heldVolumes.get();
    holders.keySet().retainAll(volumes);
    for (String volume : volumes) {
      try {
        docker.runningWith(volume).forEach(running -> check(volume, running));
      } catch (TrivetException e) {
        LOG.debug("failed to ask Docker about volume {}: {}", volume, e.getMessage());
      }
    }
  }

  private void check(String volume, LocalDocker.RunningTask running) {
    Holder holder = holderOf(volume, running);
    Service service = docker.service(running.serviceId());
    if (holder == null || service == null) {
      return;
    }
    if (holder.rounds++ % ROUNDS_PER_OWNER_CHECK == 0) {
      // Docker does not say whose Mount it sends, so the wrong task can get the volume.
      VolumeOwner.of(volume, docker.services())
          .filter(owner -> !owner.id().equals(service.id()))
          .ifPresent(owner ->
              beginStop(
                  running,
                  holder.task,
                  "volume " + volume + " belongs to service " + owner.name()));
      ForgottenTasks.replace(docker.view(running.serviceId()));
    }
    if (holder.task.spec().hasSettingsOf(service.spec().task()) && !service.isUpdating()) {
      holder.idleUpdate = null;
      return;
    }
    ServiceView view = docker.view(running.serviceId());
    if (view.task(running.taskId()).filter(task -> mustStop(view, task)).isPresent()) {
      beginStop(running, holder.task, "its service's settings have changed");
    }
    endUpdateIfStuck(holder, view);
  }

  private @Nullable Holder holderOf(String volume, LocalDocker.RunningTask running) {
    return holders.compute(
        volume,
        (_, known) ->
            known != null && known.task.id().equals(running.taskId())
                ? known
                : docker
                    .view(running.serviceId())
                    .task(running.taskId())
                    .map(Holder::new)
                    .orElse(null));
  }

  private void endUpdateIfStuck(Holder holder, ServiceView view) {
    Service service = view.service();
    if (service == null || !StuckUpdates.hasNothingToWaitFor(view)) {
      holder.idleUpdate = null;
      return;
    }
    holder.idleRounds =
        Objects.equals(service.update(), holder.idleUpdate) ? holder.idleRounds + 1 : 0;
    holder.idleUpdate = service.update();
    if (INTERVAL
            .multipliedBy(holder.idleRounds)
            .compareTo(service.spec().updateWatchTime().plus(UPDATE_MARGIN))
        > 0) {
      StuckUpdates.end(docker, service);
    }
  }

  /** It keeps running until a new task has got as far as its volume or its image. */
  static boolean mustStop(ServiceView view, Task holder) {
    return holder.isWanted()
        && view.isOutdated(holder)
        && view.placed().stream()
            .anyMatch(task ->
                !view.isOutdated(task)
                    && task.isIn(Task.State.PREPARING, Task.State.READY, Task.State.STARTING));
  }

  private void beginStop(LocalDocker.RunningTask running, Task task, String reason) {
    if (stopping.add(running.containerId())) {
      LOG.info("stopping task {}, because {}", task.id(), reason);
      Thread.ofVirtual().name("outdated-holder").start(() -> stop(running.containerId(), task));
    }
  }

  private void stop(String containerId, Task task) {
    Duration grace = Objects.requireNonNullElse(task.container().stopGracePeriod(), DEFAULT_GRACE);
    try {
      docker.stop(containerId, grace);
    } catch (TrivetException e) {
      LOG.warn("failed to stop task {}: {}", task.id(), e.getMessage());
    } finally {
      stopping.remove(containerId);
    }
  }
}
