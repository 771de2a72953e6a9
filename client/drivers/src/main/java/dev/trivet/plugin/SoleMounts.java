package dev.trivet.plugin;

import dev.trivet.errors.ErrorCode;
import dev.trivet.plugin.internal.spares.LocalMounts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The mounts of volumes with spares. Each serves one container at a time, so two replicas on one
 * server never open the same files.
 */
final class SoleMounts implements LocalMounts {
  /** The user that stands for a replica until its container has started. */
  private static final String RESERVATION = "reserved";

  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final LiveMounts mounts;
  private final MountOpener singleAttempt;

  SoleMounts(LiveMounts mounts, MountOpener singleAttempt) {
    this.mounts = mounts;
    this.singleAttempt = singleAttempt;
  }

  /** For a container that is no replica. It waits as for any other volume. */
  Path mount(String volume, String id, CallDeadline deadline) {
    return requireAlone(volume, mounts.mountAlone(volume, id, deadline));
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
