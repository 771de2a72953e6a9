package dev.trivet.driver.docker;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Task;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.spares.LocalDocker;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.services.Footprint;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link OptionChanges} of containers. A manager reads them from its tasks before they
 * start. Elsewhere they can be read only from a running container. Thread-safe.
 */
public final class VolumeOptions {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeOptions.class);

  /** The managers report a new service within this time, but never a job. */
  private static final Duration REPORT_WAIT = Duration.ofSeconds(20);

  /** What became of a container's options. */
  public enum Result {
    /** They are in effect, or have not changed. */
    APPLIED,
    /** They take effect when the volume is mounted again. */
    NEEDS_NEW_MOUNT,
    /** The cluster cannot take them yet. */
    POSTPONED
  }

  private final VolumeCatalog volumes;
  private final LocalDocker docker;
  private final LostServers swarm;

  VolumeOptions(VolumeCatalog volumes, LocalDocker docker, LostServers swarm) {
    this.swarm = swarm;
    this.volumes = volumes;
    this.docker = docker;
  }

  /**
   * Applies the options of the tasks that are starting on this server, if it can read them.
   *
   * @throws TrivetException if the volume cannot take them
   */
  void applyStartingTasks(String volume, Writers writers) {
    List<Task> tasks = List.of();
    try {
      // Docker runs programs to describe itself, and a failover would wait for that at each Mount.
      LocalDocker.Self self =
          swarm.isManager() ? new LocalDocker.Self(swarm.ownId(), true) : docker.self();
      if (self.isManager()) {
        tasks = docker.startingTasks(self.id(), volume);
      }
      if (tasks.isEmpty() && !self.id().isEmpty()) {
        requireOwnStacks(volumes.get(volume), writers);
      }
    } catch (TrivetException e) {
      if (StackClaims.isRejection(e)) {
        throw e;
      }
      LOG.debug("failed to list the tasks of volume {}: {}", volume, e.getMessage());
    }
    for (Task task : tasks) {
      // Such a task mounts nothing now. One that is rejected again and again must not fail the
      // others.
      boolean awaitsRestart =
          task.state() == Task.State.READY && task.desiredState() == Task.State.READY;
      for (MountSpec mount : task.container().mounts()) {
        if (task.isWanted() && !awaitsRestart && mount.source().equals(volume)) {
          var _ = apply(mount, /* isNew= */ true);
        }
      }
    }
  }

  /**
   * A worker can read neither its tasks nor a container that starts, and a task does not show the
   * name that a template gives. So the managers' reports tell whether a container of another stack
   * has the volume as an external one.
   */
  private void requireOwnStacks(VolumeRecord volume, Writers writers) {
    if (volume.getStackOptionsCount() == 0) {
      return;
    }
    for (ContainerSummary container :
        writers.starting(
            volume.getName(),
            each ->
                StackClaims.ownerAgainst(volume, each.label(StackClaims.STACK_LABEL))
                    .isPresent())) {
      if (definedVolumesOf(container.label(ContainerSummary.SERVICE_ID_LABEL)).stream()
          .anyMatch(source -> StackClaims.mayName(source, volume.getName()))) {
        StackClaims.requireOwn(volume, container.label(StackClaims.STACK_LABEL));
      }
    }
  }

  /** Empty if the service is not reported. Its container is then checked once it runs. */
  private List<String> definedVolumesOf(String serviceId) {
    Deadline deadline = Deadline.after(REPORT_WAIT.toSeconds(), TimeUnit.SECONDS);
    try {
      Map<String, Footprint> reported = swarm.readFootprints();
      while (!reported.isEmpty() && !reported.containsKey(serviceId) && !deadline.isExpired()) {
        Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(1));
        reported = swarm.readFootprints();
      }
      return reported
          .getOrDefault(serviceId, Footprint.getDefaultInstance())
          .getDefinedVolumesList();
    } catch (StatusRuntimeException e) {
      LOG.debug("failed to read the managers' reports: {}", e.getMessage());
      return List.of();
    }
  }

  /**
   * Applies the options of one mount of a Trivet volume.
   *
   * @param isNew false if its container is older than this driver
   * @throws TrivetException if the volume cannot take them
   */
  public Result apply(MountSpec mount, boolean isNew) {
    if (!OptionChanges.definesVolume(mount)) {
      return Result.APPLIED;
    }
    VolumeRecord volume;
    try {
      volume = volumes.get(mount.source());
    } catch (TrivetException e) {
      LOG.debug("failed to read volume {}: {}", mount.source(), e.getMessage());
      return Result.POSTPONED;
    }
    Optional<UpdateVolume> update =
        isNew
            ? OptionChanges.forNewContainer(volume, mount)
            : OptionChanges.forOldContainer(volume, mount);
    return update.map(this::send).orElse(Result.APPLIED);
  }

  private Result send(UpdateVolume update) {
    boolean changesSettings = OptionChanges.changesSettings(update);
    try {
      volumes.update(update);
    } catch (TrivetException e) {
      boolean isFinal =
          e.code() == ErrorCode.INVALID_ARGUMENT || e.code() == ErrorCode.PERMISSION_DENIED;
      // A driver that may only read a volume cannot record options that the volume has already.
      if (isFinal && changesSettings) {
        throw e.code().exception("the changed options cannot be applied: " + e.getMessage(), e);
      }
      LOG.debug("failed to update volume {}: {}", update.getName(), e.getMessage());
      return isFinal ? Result.APPLIED : Result.POSTPONED;
    }
    if (changesSettings) {
      LOG.info("applied the changed options of volume {}", update.getName());
    }
    return update.hasShared() ? Result.NEEDS_NEW_MOUNT : Result.APPLIED;
  }
}
