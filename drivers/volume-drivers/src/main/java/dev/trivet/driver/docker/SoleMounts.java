package dev.trivet.driver.docker;

import dev.trivet.driver.docker.spares.LocalMounts;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The mounts of exclusive volumes. Fencing keeps other servers out, and this keeps out a second
 * writing container on the same server.
 */
final class SoleMounts implements LocalMounts {
  /** The user that stands for a replica until its container has started. */
  private static final String RESERVATION = "reserved";

  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** After this time, a server that was lost no longer holds a volume: its lease is 5 s. */
  private static final Duration LOST_HOLDER = Duration.ofSeconds(7);

  private final LiveMounts mounts;
  private final MountOpener singleAttempt;

  /** What Docker knows of the containers that want a volume. */
  interface Rule {
    /**
     * Why a Mount must not join a volume's other users now; empty if it may.
     *
     * @param isUser whether its id is a user too
     */
    Optional<String> objection(String volume, boolean isUser);

    /** The name of the stopped container that a Mount is for; empty if it may be for another. */
    default Optional<String> stoppedCaller(String volume) {
      return Optional.empty();
    }
  }

  /** A reader would keep the spares from taking over. */
  static final Rule ALONE =
      (_, isUser) ->
          isUser ? Optional.empty() : Optional.of("another has it, and spares admit no readers");

  SoleMounts(LiveMounts mounts, MountOpener singleAttempt) {
    this.mounts = mounts;
    this.singleAttempt = singleAttempt;
  }

  /**
   * For a container that is no spare. A stopped one does not wait for a running writer, because its
   * Mount is usually that of {@code docker cp}.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_IN_USE if the rule still objects after the
   *     wait; PRECONDITION_FAILED for a stopped container
   */
  Path mount(String volume, String id, Rule rule, Duration wait, CallDeadline deadline) {
    long end = System.nanoTime() + wait.toNanos();
    while (true) {
      Map<String, Integer> checked =
          Retries.whileFailing(
              ErrorCode.VOLUME_IN_USE,
              Duration.ofNanos(end - System.nanoTime()),
              () -> usersToJoin(volume, id, rule));
      // The rule has not seen a Mount that came meanwhile, not even that of a known id.
      Path joined =
          mounts.tryMount(
              volume,
              id,
              deadline,
              opener(rule, wait),
              _ -> checked.entrySet().containsAll(mounts.mountsById(volume).entrySet()));
      if (joined != null) {
        return joined;
      }
    }
  }

  /** A known id is checked too: Docker may have left it behind, and uses it again for a start. */
  private Map<String, Integer> usersToJoin(String volume, String id, Rule rule) {
    mounts.requireRunning();
    Map<String, Integer> users = mounts.mountsById(volume);
    Optional<String> objection =
        users.keySet().stream().allMatch(id::equals)
            ? Optional.empty()
            : rule.objection(volume, users.containsKey(id));
    if (objection.isPresent()) {
      TrivetException inUse =
          ErrorCode.VOLUME_IN_USE.exception(
              "only one container may write to volume %s, but %s"
                  .formatted(volume, objection.get()));
      throw forCaller(rule.stoppedCaller(volume), inUse);
    }
    return users;
  }

  private MountOpener opener(Rule rule, Duration wait) {
    return (volume, directory) -> {
      long began = System.nanoTime();
      return Retries.within(
          wait,
          () -> {
            try {
              return singleAttempt.open(volume, directory);
            } catch (TrivetException e) {
              boolean isHolderAlive =
                  e.code() == ErrorCode.VOLUME_IN_USE
                      && System.nanoTime() - began > LOST_HOLDER.toNanos();
              throw isHolderAlive ? forCaller(rule.stoppedCaller(volume), e) : e;
            }
          });
    };
  }

  private static TrivetException forCaller(Optional<String> stopped, TrivetException inUse) {
    return stopped
        .map(name ->
            ErrorCode.PRECONDITION_FAILED.exception(
                "Docker mounts all volumes of the stopped container %s to start it or to copy its files: %s"
                    .formatted(name, inUse.getMessage()),
                inUse))
        .orElse(inUse);
  }

  private static Path requireAlone(String volume, @Nullable Path mounted) {
    if (mounted == null) {
      throw ErrorCode.VOLUME_IN_USE.exception(
          "volume %s has spares, so only one container may use it, and another does"
              .formatted(volume));
    }
    return mounted;
  }

  boolean isUser(String volume, String id) {
    return mounts.liveUsersOf(volume).contains(id);
  }

  boolean isReserved(String volume) {
    return isUser(volume, RESERVATION);
  }

  @Override
  public void reserve(String volume) {
    var _ =
        requireAlone(
            volume,
            mounts.tryMount(
                volume, RESERVATION, new CallDeadline(LIMIT), singleAttempt, Set::isEmpty));
  }

  @Override
  public void release(String volume) {
    mounts.unmount(volume, RESERVATION, new CallDeadline(LIMIT));
  }

  @Override
  public Path claim(String volume, String mountId, Set<String> ownIds) {
    MountOpener lost =
        (_, _) -> {
          throw ErrorCode.VOLUME_IN_USE.exception(
              "the reserved mount of volume " + volume + " has ended");
        };
    return requireAlone(
        volume,
        mounts.tryMount(
            volume,
            mountId,
            new CallDeadline(VolumeDriver.LIMIT),
            lost,
            users -> isReservedFor(users, ownIds)));
  }

  @Override
  public boolean isReservedFor(String volume, Set<String> mountIds) {
    return isReservedFor(mounts.liveUsersOf(volume), mountIds);
  }

  private static boolean isReservedFor(Set<String> users, Set<String> mountIds) {
    return users.contains(RESERVATION)
        && users.stream().allMatch(user -> user.equals(RESERVATION) || mountIds.contains(user));
  }

  @Override
  public boolean isInUse(String volume) {
    return !mounts.liveUsersOf(volume).isEmpty();
  }
}
