package dev.trivet.driver.docker.spares;

import static java.util.Objects.requireNonNullElse;

import dev.trivet.docker.model.Task;
import dev.trivet.proto.log.MountDescription;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides, from one look after another, when one waiting replica may mount its volumes. Confined to
 * one thread.
 */
final class TakeoverRule {
  /** How long a holder whose server responds may be without a lease. */
  static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(60);

  /**
   * How long the other replicas leave a free volume to the one that swarm's update is waiting for.
   */
  static final Duration UPDATE_PRIORITY = Duration.ofSeconds(30);

  /** A takeover needs several attempts, between which the volume may be free. */
  private static final Duration TAKEOVER = Duration.ofSeconds(10);

  enum Decision {
    WAIT,
    /** A takeover may be near. */
    WATCH_CLOSELY,
    /** Only a newer view of the service can decide. */
    ASK_SWARM,
    MOUNT
  }

  private final String taskId;
  private final Predicate<String> isServerLost;

  // When each was first seen; null while it does not hold.
  private @Nullable Long lateNanos;
  private @Nullable Long lapsedNanos;
  private @Nullable Long freeNanos;

  /** When this replica last decided to replace a lapsed holder; null since a live one was seen. */
  private @Nullable Long takeoverNanos;

  TakeoverRule(String taskId, Predicate<String> isServerLost) {
    this.taskId = taskId;
    this.isServerLost = isServerLost;
  }

  /** Why the task must never start; empty if it may. */
  Optional<String> objection(ServiceView view) {
    Optional<Task> task =
        view.task(taskId).filter(found -> found.isWanted() && !found.hasStopped());
    if (view.service() == null || task.isEmpty()) {
      return Optional.of("swarm no longer wants it");
    }
    return view.isOutdated(task.get()) ? Optional.of("its service was updated") : Optional.empty();
  }

  /**
   * @param view the newest, which may be old; it has no {@linkplain #objection objection}
   * @param volumes all of the task's volumes that have spares, read just before {@code nowNanos}
   */
  Decision decide(ServiceView view, List<VolumeRecord> volumes, long nowNanos) {
    List<VolumeRecord> held =
        volumes.stream().filter(volume -> volume.getSessionId() != 0).toList();
    if (!held.stream().allMatch(volume -> mountOf(volume).getIsLate() || isLapsed(volume))) {
      lateNanos = lapsedNanos = freeNanos = takeoverNanos = null;
      return Decision.WAIT;
    }
    Task own = view.task(taskId).orElseThrow();
    Decision decision =
        held.isEmpty() ? whenFree(view, own, nowNanos) : whenLate(view, own, held, nowNanos);
    // Swarm prepares a task before it lets it start.
    return decision == Decision.MOUNT && own.desiredState() != Task.State.RUNNING
        ? Decision.ASK_SWARM
        : decision;
  }

  /**
   * The holder has stopped in order, perhaps because the service was stopped or updated. Only the
   * swarm knows.
   */
  private Decision whenFree(ServiceView view, Task own, long nowNanos) {
    lateNanos = lapsedNanos = null;
    long since = requireNonNullElse(freeNanos, nowNanos);
    freeNanos = since;
    if (takeoverNanos != null && nowNanos - takeoverNanos < TAKEOVER.toNanos()) {
      return Decision.MOUNT;
    }
    if (view.requestedNanos() - since < 0) {
      return Decision.ASK_SWARM;
    }
    return !view.isUpdating()
            || isNextInUpdate(view, own)
            || nowNanos - since > UPDATE_PRIORITY.toNanos()
        ? Decision.MOUNT
        : Decision.ASK_SWARM;
  }

  /**
   * Swarm's update waits until its first new task runs, and would then wait for a spare for ever.
   * It skips the replicas that were replaced meanwhile.
   */
  private static boolean isNextInUpdate(ServiceView view, Task own) {
    List<Task> placed = view.placed();
    return !placed.isEmpty()
        && placed.getFirst().id().equals(own.id())
        && placed.stream().noneMatch(view::isOutdated);
  }

  private Decision whenLate(ServiceView view, Task own, List<VolumeRecord> held, long nowNanos) {
    freeNanos = null;
    long late = requireNonNullElse(lateNanos, nowNanos);
    lateNanos = late;
    boolean isViewNew = view.requestedNanos() - late >= 0;
    if (!held.stream().allMatch(TakeoverRule::isLapsed)) {
      lapsedNanos = null;
      return isViewNew ? Decision.WATCH_CLOSELY : Decision.ASK_SWARM;
    }
    long lapsed = requireNonNullElse(lapsedNanos, nowNanos);
    lapsedNanos = lapsed;
    // An old view may have missed an update, unless the holder is a task that it knows as current.
    boolean isCurrent =
        isViewNew
            || held.stream()
                .allMatch(volume ->
                    holderOf(view, volume).filter(task -> !view.isOutdated(task)).isPresent());
    if (!isCurrent) {
      return Decision.ASK_SWARM;
    }
    boolean isGone = held.stream().allMatch(volume -> isHolderGone(view, own, volume));
    if (!isGone && nowNanos - lapsed < TAKEOVER_TIMEOUT.toNanos()) {
      return Decision.WATCH_CLOSELY;
    }
    takeoverNanos = nowNanos;
    return Decision.MOUNT;
  }

  /** The caller has checked that no container of this server uses the volume. */
  private boolean isHolderGone(ServiceView view, Task own, VolumeRecord volume) {
    Optional<Task> holder = holderOf(view, volume);
    if (holder.filter(Task::hasStopped).isPresent()) {
      return true;
    }
    return view.servers().stream()
        .filter(server ->
            holder
                .map(task -> task.nodeId().equals(server.id()))
                .orElse(volume.getMountedBy().startsWith(server.hostname() + ",")))
        .filter(server -> !server.id().equals(own.nodeId()))
        .allMatch(server -> server.isDown() || isServerLost.test(server.id()));
  }

  private static Optional<Task> holderOf(ServiceView view, VolumeRecord volume) {
    return mountOf(volume).getWorkloadsList().stream()
        .flatMap(workload -> view.taskOfContainer(workload.getContainer()).stream())
        .findFirst();
  }

  private static boolean isLapsed(VolumeRecord volume) {
    return mountOf(volume).getLapsedMillis() != 0;
  }

  private static MountDescription mountOf(VolumeRecord volume) {
    return volume.getMountsCount() == 0
        ? MountDescription.getDefaultInstance()
        : volume.getMounts(0);
  }
}
