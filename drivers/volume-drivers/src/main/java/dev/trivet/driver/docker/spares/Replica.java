package dev.trivet.driver.docker.spares;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.kernel.DeferredLinks;
import dev.trivet.proto.log.VolumeRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One task on this server, from its first Mount until its container has started. It reserves all
 * its volumes in the order of their names, so two replicas never have one each. The reservation
 * lasts through the Unmount between Docker's creation and start of the container.
 */
final class Replica {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration CLOSE_INTERVAL = Duration.ofMillis(100);
  private static final Duration START_LIMIT = Duration.ofMinutes(2);

  /**
   * Docker locks a container while it starts, which holds up commands such as inspect and prune.
   */
  private static final Duration LOCKED_LIMIT = Duration.ofSeconds(60);

  /** A swarm that has responded this recently can probably replace a task. */
  private static final Duration RECENT = Duration.ofSeconds(4);

  private enum State {
    WAITING,
    STARTING,
    ENDED
  }

  private record Call(String volume, String mountId) {}

  private final Task task;
  private final List<String> volumes;
  private final Function<String, VolumeRecord> cluster;
  private final LocalMounts mounts;
  private final ServiceWatch watch;
  private final TakeoverRule rule;
  private final long beganNanos = System.nanoTime();

  @GuardedBy("this") private final Map<Call, DeferredLinks.Link> calls = new HashMap<>();

  /** The mounts that its container has been given, one for each path. */
  @GuardedBy("this") private final Set<Call> claims = new HashSet<>();

  @GuardedBy("this") private State state = State.WAITING;

  @GuardedBy("this") private boolean wasCancelled;

  private volatile boolean isReady;

  /**
   * @param volumes those with spares, in the order of their names
   */
  Replica(
      Task task,
      List<String> volumes,
      Function<String, VolumeRecord> cluster,
      LocalMounts mounts,
      LocalDocker docker,
      Predicate<String> isServerLost) {
    this.task = task;
    this.volumes = volumes;
    this.cluster = cluster;
    this.mounts = mounts;
    this.watch = new ServiceWatch(docker, task);
    this.rule = new TakeoverRule(task.id(), isServerLost);
  }

  void start() {
    watch.start();
    Thread.ofVirtual().name("spare").start(this::run);
  }

  List<String> volumes() {
    return volumes;
  }

  /** Whether it waits, and knows enough to take over. */
  synchronized boolean isReadySpare() {
    return state == State.WAITING && isReady;
  }

  /** Whether it has the volume, and its container needs that at one more path. */
  synchronized boolean mayClaim(String volume) {
    Set<String> own = claimsOf(volume);
    return state == State.STARTING
        && volumes.contains(volume)
        && own.size() < pathsOf(volume)
        && mounts.isReservedFor(volume, own);
  }

  private long pathsOf(String volume) {
    return task.container().mounts().stream()
        .filter(mount -> mount.isVolume() && mount.source().equals(volume))
        .count();
  }

  @GuardedBy("this") private Set<String> claimsOf(String volume) {
    return claims.stream()
        .filter(call -> call.volume().equals(volume))
        .map(Call::mountId)
        .collect(Collectors.toSet());
  }

  @GuardedBy("this") private Path claim(Call call) {
    Path directory = mounts.claim(call.volume(), call.mountId(), claimsOf(call.volume()));
    claims.add(call);
    return directory;
  }

  /** The last view of its service while it waits; null otherwise. */
  synchronized @Nullable ServiceView viewWhileWaiting() {
    return state == State.WAITING ? watch.view() : null;
  }

  synchronized boolean hasEnded() {
    return state == State.ENDED;
  }

  /** Whether its task has failed, or is about to, although the swarm may not know yet. */
  synchronized boolean wasCancelled() {
    return wasCancelled;
  }

  /**
   * Whether a Mount of the volume can be for this task. Docker sends none while it waits for a
   * link.
   */
  synchronized boolean expectsMount(String volume) {
    return state == State.WAITING
        && calls.keySet().stream().filter(call -> call.volume().equals(volume)).count()
            < pathsOf(volume)
        && calls.values().stream().noneMatch(DeferredLinks.Link::wasFollowed);
  }

  /**
   * Returns the path that Docker is to use. If it leads through a link, Docker waits when it
   * follows that.
   */
  synchronized Path mount(String volume, String mountId, DeferredLinks links) {
    return switch (state) {
      case STARTING -> claim(new Call(volume, mountId));
      case WAITING ->
          calls.computeIfAbsent(new Call(volume, mountId), _ -> links.add()).path().resolve(volume);
      case ENDED ->
          throw ErrorCode.VOLUME_IN_USE.exception(
              "task " + task.id() + " no longer waits for volume " + volume);
    };
  }

  synchronized void unmount(String volume, String mountId) {
    claims.remove(new Call(volume, mountId));
    DeferredLinks.Link link = calls.remove(new Call(volume, mountId));
    if (link != null) {
      link.cancel();
      if (calls.isEmpty() && state == State.WAITING) {
        state = State.ENDED;
      }
    }
  }

  /** Makes the task fail, unless it has its volumes already. */
  synchronized void cancel(String reason) {
    if (state == State.WAITING) {
      LOG.info("task {} stops waiting for {}, because {}", task.id(), volumes, reason);
      wasCancelled = true;
      end();
    }
  }

  private synchronized void end() {
    if (wasCancelled) {
      calls.values().forEach(DeferredLinks.Link::cancel);
    }
    state = State.ENDED;
  }

  /** Whether it has ended, and Docker needs none of its links. */
  synchronized boolean isOver() {
    return state == State.ENDED && (wasCancelled || calls.isEmpty());
  }

  private void run() {
    List<String> reserved = new ArrayList<>();
    try {
      if (awaitVolumes(reserved) && admit()) {
        awaitStart();
      }
    } catch (TrivetException e) {
      cancel(String.valueOf(e.getMessage()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      // After an unexpected failure too, Docker must not wait for ever.
      cancel("of an error in the driver");
      end();
      watch.close();
      release(reserved);
    }
  }

  private boolean awaitVolumes(List<String> reserved) throws InterruptedException {
    while (!hasEnded()) {
      ServiceView view = watch.view();
      Optional<String> objection = objection(view);
      if (objection.isPresent()) {
        cancel(objection.get());
        return false;
      }
      TakeoverRule.Decision decision =
          view == null ? TakeoverRule.Decision.WATCH_CLOSELY : look(view);
      if (decision == TakeoverRule.Decision.MOUNT && reserve(reserved)) {
        return true;
      }
      if (decision == TakeoverRule.Decision.ASK_SWARM) {
        watch.refresh();
      }
      Thread.sleep(decision == TakeoverRule.Decision.WAIT ? INTERVAL : CLOSE_INTERVAL);
    }
    return false;
  }

  private Optional<String> objection(@Nullable ServiceView view) {
    if (watch.isDaemonGone()) {
      return Optional.of("Docker has stopped");
    }
    if (watch.wasDemoted()) {
      return Optional.of("this server is no longer a manager");
    }
    if (view == null) {
      return Optional.empty();
    }
    long now = System.nanoTime();
    boolean isRenewable = !view.isUpdating() && now - view.requestedNanos() < RECENT.toNanos();
    boolean isLocked =
        view.task(task.id()).filter(own -> own.state() == Task.State.STARTING).isPresent();
    if (isLocked && now - beganNanos > LOCKED_LIMIT.toNanos() && isRenewable) {
      return Optional.of("Docker has locked its container for too long; swarm starts another");
    }
    return rule.objection(view);
  }

  private TakeoverRule.Decision look(ServiceView view) {
    try {
      List<VolumeRecord> records = volumes.stream().map(cluster).toList();
      if (!records.stream().allMatch(VolumeRecord::getSpares)) {
        throw ErrorCode.VOLUME_IN_USE.exception("spares were turned off");
      }
      if (volumes.stream().anyMatch(mounts::isInUse)) {
        isReady = false;
        return TakeoverRule.Decision.WAIT;
      }
      TakeoverRule.Decision decision = rule.decide(view, records, System.nanoTime());
      if (decision == TakeoverRule.Decision.WAIT && !isReady) {
        isReady = true;
        LOG.info("task {} waits as a spare for {}", task.id(), volumes);
      }
      return decision;
    } catch (TrivetException e) {
      if (!e.code().isTransient()) {
        throw e;
      }
      return TakeoverRule.Decision.WATCH_CLOSELY;
    }
  }

  /**
   * Returns false if another replica was first, or the lost mount's journal is still being closed.
   */
  private boolean reserve(List<String> reserved) {
    try {
      for (String volume : volumes) {
        reserved.add(volume);
        mounts.reserve(volume);
      }
      return true;
    } catch (TrivetException e) {
      release(reserved);
      if (!e.code().isTransient() && e.code() != ErrorCode.VOLUME_IN_USE) {
        throw e;
      }
      return false;
    }
  }

  private void release(List<String> reserved) {
    // Another replica may take the first volume only once the others are free.
    for (String volume : reserved.reversed()) {
      try {
        mounts.release(volume);
      } catch (TrivetException e) {
        LOG.debug("volume {} is still being unmounted: {}", volume, e.getMessage());
      }
    }
    reserved.clear();
  }

  private synchronized boolean admit() {
    if (state != State.WAITING) {
      return false;
    }
    for (Call call : calls.keySet()) {
      var _ = claim(call);
    }
    state = State.STARTING;
    LOG.info("task {} has {} and starts", task.id(), volumes);
    calls.values().forEach(DeferredLinks.Link::open);
    return true;
  }

  private void awaitStart() throws InterruptedException {
    long began = System.nanoTime();
    while (!watch.hasStarted()
        && !watch.isDaemonGone()
        && System.nanoTime() - began < START_LIMIT.toNanos()) {
      ServiceView view = watch.view();
      if (view != null && view.task(task.id()).filter(found -> !found.hasStopped()).isEmpty()) {
        return;
      }
      watch.refresh();
      Thread.sleep(CLOSE_INTERVAL);
    }
  }
}
