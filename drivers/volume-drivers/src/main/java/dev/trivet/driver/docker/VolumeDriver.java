package dev.trivet.driver.docker;

import dev.trivet.docker.http.Json;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.spares.Spares;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.VolumeRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Docker's calls. Every response has {@code Err}, which is empty after a success. Methods block and
 * may be called by any number of virtual threads.
 */
final class VolumeDriver {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeDriver.class);

  /** Of every call but Mount and Create, which get it on top of their wait. */
  static final Duration LIMIT = Duration.ofMillis(1_800);

  /** The limit for calls whose work is still running, with or without a response. */
  private static final int MOST_CALLS = 64;

  /** Docker's own rule. It also keeps a name inside its directory. */
  static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,254}");

  private final VolumeCatalog volumes;
  private final LiveMounts mounts;
  private final SoleMounts soleMounts;
  private final Spares spares;
  private final Writers writers;
  private final VolumeOptions options;
  private final Duration wait;
  private final Runnable handOver;
  private final Executor work = task -> Thread.ofVirtual().name("trivet-driver").start(task);
  private final Semaphore calls = new Semaphore(MOST_CALLS);

  /**
   * @param wait how long Mount and Create retry
   * @param handOver leaves the mounts and the socket to the next driver
   */
  VolumeDriver(
      VolumeCatalog volumes,
      LiveMounts mounts,
      SoleMounts soleMounts,
      Spares spares,
      VolumeOptions options,
      Path dockerSocket,
      Duration wait,
      Runnable handOver) {
    this.soleMounts = soleMounts;
    this.spares = spares;
    this.writers = new Writers(dockerSocket);
    this.options = options;
    this.wait = wait;
    this.handOver = handOver;
    this.volumes = volumes;
    this.mounts = mounts;
  }

  /** The response to a call, or null if the API has no such path. */
  @Nullable Json handle(String path, Json request) {
    CallDeadline deadline = new CallDeadline(LIMIT);
    CallDeadline patient = new CallDeadline(wait.plus(LIMIT));
    try {
      return switch (path) {
        case "/Plugin.Activate" -> activate();
        case "/VolumeDriver.Capabilities" -> capabilities();
        case "/VolumeDriver.Create" -> create(name(request), request, patient);
        case "/VolumeDriver.Remove" -> remove(name(request), deadline);
        case "/VolumeDriver.Mount" -> mount(name(request), id(request), patient);
        case "/VolumeDriver.Unmount" -> unmount(name(request), id(request), deadline);
        case "/VolumeDriver.Path" -> done().put("Mountpoint", mounts.directoryOf(name(request)));
        case "/VolumeDriver.Get" -> get(name(request), deadline);
        case "/VolumeDriver.List" -> list(deadline);
        case DriverPaths.YIELD_CALL -> yieldTo(request, handOver);
        default -> null;
      };
    } catch (TrivetException e) {
      if (path.equals("/VolumeDriver.Mount") && DriverCore.isVolumeName(request.text("Name"))) {
        work.execute(() -> mounts.doubtUsersOf(writers.volumesBeside(request.text("Name"))));
      }
      return error(e.getMessage() + " (next: " + nextStep(e, request.text("Name")) + ")");
    }
  }

  private String nextStep(TrivetException failure, String volume) {
    ErrorCode code = failure.code();
    if (code == ErrorCode.VOLUME_IN_USE && volumes.isShared(volume)) {
      return "restart the container that has had the volume since before it was shared";
    }
    if (code == ErrorCode.VOLUME_IN_USE && !volumes.hasSpares(volume)) {
      return "run one replica, with the update order stop-first, and mount the volume read-only"
          + " in other services; containers that must write together need the option shared, and"
          + " replicas that are to wait the option spares";
    }
    if (StackClaims.isRejection(failure)) {
      return "change the stack's file, and deploy it again";
    }
    if (code == ErrorCode.PRECONDITION_FAILED) {
      return "stop the other writer first; or read the container's own files with 'docker export',"
          + " and the volume's with 'trivet volume files cp'";
    }
    if (code == ErrorCode.DIRECTORY_NOT_EMPTY) {
      return "to remove it from all servers, run 'trivet volume rm %s'".formatted(volume);
    }
    return code == ErrorCode.PERMISSION_DENIED && !volume.isEmpty()
        ? ("as root, give the volume to the driver's user with 'trivet volume update %s --owner USER';"
                + " on a swarm that user is 'volumes'")
            .formatted(volume)
        : code.nextStep();
  }

  static Json error(String message) {
    return Json.object().put("Err", message);
  }

  static Json yieldTo(Json successor, Runnable handOver) {
    if (!successor.flag(Predecessor.TAKE_OVER)) {
      return error("a volume driver is running");
    }
    handOver.run();
    return done();
  }

  /** A daemon's first call, so any existing mounts were made for an earlier one. */
  private Json activate() {
    mounts.daemonRestarted();
    return done().put("Implements", List.of("VolumeDriver"));
  }

  /** Global: a volume of one name is the same on every server. */
  private static Json capabilities() {
    return done().put("Capabilities", Map.of("Scope", "global"));
  }

  private Json create(String name, Json request, CallDeadline deadline) {
    Map<String, String> given = request.textFields("Opts");
    DriverOptions wanted = DriverOptions.of(given);
    if (wanted.quotaLacksUnit(given)) {
      LOG.warn(
          "the quota of volume {} is only {} bytes; add a unit for more, as in 10g",
          name,
          wanted.quotaBytes());
    }
    wanted.requireMatch(
        within(
            deadline,
            "creating volume " + name,
            () -> Retries.within(wait, () -> volumes.create(name, wanted))));
    return done();
  }

  private Json remove(String name, CallDeadline deadline) {
    mounts.release(name, deadline);
    return within(
        deadline,
        "deleting volume " + name,
        () -> {
          volumes.deleteEmpty(name);
          return done();
        });
  }

  private Json mount(String name, String id, CallDeadline deadline) {
    // A spare's takeover must not need the swarm.
    if (!soleMounts.isUser(name, id) && !soleMounts.isReserved(name)) {
      mounts.requireRunning();
      var _ =
          within(
              deadline,
              "mounting volume " + name,
              () -> {
                options.applyStartingTasks(name, writers);
                return true;
              });
    }
    Path directory =
        hasSpares(name, deadline)
            ? mountWithSpares(name, id, deadline)
            : soleMounts.mount(name, id, new WriterRule(), wait, deadline);
    return done().put("Mountpoint", directory);
  }

  private final class WriterRule implements SoleMounts.Rule {
    /** A mount from before the volume was shared gets no more writers, so that it can end. */
    @Override
    public Optional<String> objection(String name, boolean isUser) {
      return volumes.isReadOnly(name) || (volumes.isShared(name) && !mounts.isExclusive(name))
          ? Optional.empty()
          : writers.objection(name, isUser);
    }

    @Override
    public Optional<String> stoppedCaller(String name) {
      return writers.stoppedCaller(name);
    }
  }

  /** Docker has just asked for the volume, so this rarely needs the cluster. */
  private boolean hasSpares(String name, CallDeadline deadline) {
    if (!volumes.wasRead(name)) {
      mounts.requireRunning();
      var _ =
          within(
              deadline,
              "mounting volume " + name,
              () -> Retries.within(wait, () -> volumes.get(name)));
    }
    return volumes.hasSpares(name);
  }

  private Path mountWithSpares(String name, String id, CallDeadline deadline) {
    Path ofReplica =
        soleMounts.isUser(name, id)
            ? null
            : Retries.whileFailing(ErrorCode.DOCKER_FAILED, wait, () -> spares.mount(name, id));
    return ofReplica == null
        ? soleMounts.mount(name, id, SoleMounts.ALONE, wait, deadline)
        : ofReplica;
  }

  private Json unmount(String name, String id, CallDeadline deadline) {
    spares.unmount(name, id);
    mounts.unmount(name, id, deadline);
    return done();
  }

  /**
   * Docker takes any error for "no such volume" and may then create an empty local volume of that
   * name. So a known volume is reported even if the cluster is unresponsive or denies access; Mount
   * fails then. Unknown names must fail, because Docker also asks for those of new local volumes.
   */
  private Json get(String name, CallDeadline deadline) {
    String state = mounts.stateOf(name);
    Json volume = describe(name);
    Json status = volume.child("Status");
    try {
      VolumeRecord record = within(deadline, "looking at volume " + name, () -> volumes.get(name));
      volume.put("CreatedAt", Instant.ofEpochMilli(record.getCreatedMillis()));
      VolumeStatus.of(record).forEach(status::put);
    } catch (TrivetException e) {
      boolean exists =
          state != null || volumes.isKnown(name) || e.code() == ErrorCode.PERMISSION_DENIED;
      if (!exists || e.code() == ErrorCode.VOLUME_NOT_FOUND) {
        throw e;
      }
      status.put("cluster", String.valueOf(e.getMessage()));
    }
    String mountedAt = mounts.mountedAt(name);
    if (mountedAt != null) {
      status.put(VolumeStatus.MOUNTED_AT, mountedAt);
    }
    status
        .put(
            "here",
            state != null
                ? state
                : spares.awaitedVolumes().contains(name) ? "a spare is waiting" : "not mounted")
        .put("users_here", Integer.toString(mounts.usersOf(name)));
    return done().put("Volume", volume);
  }

  private Json list(CallDeadline deadline) {
    return done().put("Volumes", listedOrKnown(deadline).stream().map(this::describe).toList());
  }

  private Json describe(String name) {
    return Json.object().put("Name", name).put("Mountpoint", mounts.directoryOf(name));
  }

  private List<String> listedOrKnown(CallDeadline deadline) {
    try {
      return within(deadline, "listing the volumes", volumes::list);
    } catch (TrivetException e) {
      List<String> known = volumes.knownNames();
      if (known.isEmpty()) {
        throw e;
      }
      return known;
    }
  }

  private <T> T within(CallDeadline deadline, String what, Supplier<T> task) {
    if (!calls.tryAcquire()) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception(
          MOST_CALLS + " calls are in progress, which is the limit");
    }
    CompletableFuture<T> running = CompletableFuture.supplyAsync(task, work);
    var _ = running.whenComplete((_, _) -> calls.release());
    return deadline.await(running, what);
  }

  private static String name(Json request) {
    String name = request.text("Name");
    if (!DriverCore.isVolumeName(name)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "volume name '" + name + "' is not of the form " + NAME);
    }
    return name;
  }

  private static String id(Json request) {
    String id = request.text("ID");
    if (id.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the call has no ID");
    }
    return id;
  }

  private static Json done() {
    return error("");
  }
}
