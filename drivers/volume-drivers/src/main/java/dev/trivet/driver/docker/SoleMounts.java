package dev.trivet.driver.docker;

import dev.trivet.driver.docker.spares.LocalMounts;
import dev.trivet.errors.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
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

  private final LiveMounts mounts;
  private final MountOpener singleAttempt;

  /** Why a Mount must not join a volume's users now; empty if it may. */
  interface Rule {
    Optional<String> objection(String volume);
  }

  /** A reader would keep the spares from taking over. */
  static final Rule ALONE = _ -> Optional.of("another has it, and spares admit no readers");

  SoleMounts(LiveMounts mounts, MountOpener singleAttempt) {
    this.mounts = mounts;
    this.singleAttempt = singleAttempt;
  }

  /**
   * For a container that is no spare.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_IN_USE if the rule still objects after the
   *     wait
   */
  Path mount(String volume, String id, Rule rule, Duration wait, CallDeadline deadline) {
    long end = System.nanoTime() + wait.toNanos();
    while (true) {
      Set<String> checked =
          Retries.whileFailing(
              ErrorCode.VOLUME_IN_USE,
              Duration.ofNanos(end - System.nanoTime()),
              () -> usersToJoin(volume, id, rule));
      // The rule has not seen a user that came meanwhile.
      Path joined =
          mounts.tryMount(
              volume,
              id,
              deadline,
              null,
              users -> users.contains(id) || checked.containsAll(users));
      if (joined != null) {
        return joined;
      }
    }
  }

  private Set<String> usersToJoin(String volume, String id, Rule rule) {
    mounts.requireRunning();
    Set<String> users = mounts.liveUsersOf(volume);
    Optional<String> objection =
        users.isEmpty() || users.contains(id) ? Optional.empty() : rule.objection(volume);
    if (objection.isPresent()) {
      throw ErrorCode.VOLUME_IN_USE.exception(
          "only one container may write to volume %s, but %s".formatted(volume, objection.get()));
    }
    return users;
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
