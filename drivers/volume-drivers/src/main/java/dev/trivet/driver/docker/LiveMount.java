package dev.trivet.driver.docker;

import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One volume's mount on this server from the first request for it to its end. Guarded by the lock
 * of its {@link LiveMounts}.
 *
 * <p>Invariant: there are no users unless the mount is open or being resumed; once {@code closing}
 * is set, no user is added.
 */
final class LiveMount {
  final String volume;
  final Path directory;

  /** Fails if the volume could not be mounted. */
  final CompletableFuture<OpenMount> opening = new CompletableFuture<>();

  /**
   * Docker's mount ids, each with its number of Mounts minus Unmounts. An id identifies a
   * container; copying files into or out of a running container mounts its volumes again.
   */
  private final Map<String, Integer> users = new HashMap<>();

  /** The users whose Unmount may never come, because the daemon or the driver has restarted. */
  private final Set<String> doubtfulUsers = new HashSet<>();

  /** Whether it was inherited from the previous driver. */
  boolean isResumed;

  /** When it was last mounted for a user, or seen in a container. */
  long usedNanos = System.nanoTime();

  /** Null until the mount starts to close; completes when the directory is free. */
  @Nullable CompletableFuture<Boolean> closing;

  LiveMount(String volume, Path directory) {
    this.volume = volume;
    this.directory = directory;
  }

  boolean isOpen() {
    return opening.isDone() && !opening.isCompletedExceptionally();
  }

  boolean hasUsers() {
    return !users.isEmpty();
  }

  Set<String> userIds() {
    return Set.copyOf(users.keySet());
  }

  int countUsers() {
    return users.size();
  }

  void addUser(String id) {
    users.merge(id, 1, Integer::sum);
    usedNanos = System.nanoTime();
    saveUsers();
  }

  void inheritUsers(Map<String, Integer> inherited) {
    isResumed = true;
    users.putAll(inherited);
    doubtUsers();
  }

  void doubtUsers() {
    doubtfulUsers.addAll(users.keySet());
    usedNanos = System.nanoTime();
  }

  /** Whether it is open and has users, but none for which an Unmount is certain to come. */
  boolean mayBeAbandoned() {
    return isOpen() && hasUsers() && doubtfulUsers.containsAll(users.keySet());
  }

  void saveUsers() {
    if (isOpen()) {
      opening.join().saveUsers(users);
    }
  }

  /**
   * Reverses one Mount of an id. An unknown id is not an error.
   *
   * @return whether that was the mount's last user
   */
  boolean removeUser(String id) {
    Integer mounts = users.remove(id);
    if (mounts == null) {
      return false;
    }
    if (mounts > 1) {
      users.put(id, mounts - 1);
    } else {
      doubtfulUsers.remove(id);
    }
    saveUsers();
    return users.isEmpty();
  }

  /** As after one Mount of each id. */
  void countUsersOnce() {
    users.replaceAll((_, _) -> 1);
    saveUsers();
  }

  void forgetUsers() {
    users.clear();
  }

  /** See {@link VolumeStatus#MOUNTED_AT}. */
  @Nullable String mountedAt() {
    if (isResumed && !opening.isDone()) {
      return null;
    }
    return closing == null && isOpen() && opening.join().isAlive()
        ? Instant.ofEpochMilli(opening.join().mountedMillis()).toString()
        : "";
  }

  /** A description for display. */
  String state() {
    if (closing != null) {
      return isOpen() && opening.join().isWaitingForRoom()
          ? "being unmounted, once the disks have room for what was written"
          : "being unmounted";
    }
    if (!isOpen()) {
      return isResumed ? "being resumed" : "being mounted";
    }
    return opening.join().isAlive()
        ? "mounted"
        : "dead: this server was fenced, or the volume was unmounted externally; the next"
            + " mount recreates it";
  }
}
