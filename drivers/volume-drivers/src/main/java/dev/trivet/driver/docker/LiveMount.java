package dev.trivet.driver.docker;

import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * One volume's mount on this server from the first request for it to its end. Guarded by the lock
 * of its {@link LiveMounts}.
 *
 * <p>Invariant: there are no users unless the mount is open or being resumed; once {@code closing}
 * is set, no user is added.
 */
final class LiveMount {
  /** A mount passes through these in order, and may leave some out. */
  enum State {
    OPENING,
    /** It is being taken over from the previous driver. */
    RESUMING,
    OPEN,
    /** It is fenced, or was unmounted by another program. */
    DEAD,
    CLOSING
  }

  final String volume;
  final Path directory;

  /** Fails if the volume could not be mounted. */
  final CompletableFuture<OpenMount> opening = new CompletableFuture<>();

  /**
   * Docker's mount ids, each with its number of Mounts minus Unmounts. An id identifies a
   * container; copying files into or out of a running container mounts its volumes again.
   */
  private final Map<String, Integer> users = new HashMap<>();

  /**
   * The users whose Unmount may never come, because the daemon or the driver has restarted, or a
   * Mount has failed.
   */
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

  /** Reads the system's mount table, to tell an open mount from a dead one. */
  State state() {
    if (closing != null) {
      return State.CLOSING;
    }
    if (!wasOpened()) {
      return isResumed ? State.RESUMING : State.OPENING;
    }
    return opened().isAlive() ? State.OPEN : State.DEAD;
  }

  /** Whether it is open or dead. Cheaper than {@link #state}. */
  boolean isMounted() {
    return wasOpened() && closing == null;
  }

  /** Whether it works, or will when it is resumed. */
  boolean isServed() {
    State state = state();
    return state == State.OPEN || state == State.RESUMING;
  }

  boolean wasOpened() {
    return opening.state() == Future.State.SUCCESS;
  }

  /** Only if it {@link #wasOpened}. */
  OpenMount opened() {
    return opening.resultNow();
  }

  boolean hasUsers() {
    return !users.isEmpty();
  }

  Set<String> userIds() {
    return Set.copyOf(users.keySet());
  }

  Map<String, Integer> mountsById() {
    return Map.copyOf(users);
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

  /** Repeated calls do not put off the end of an abandoned mount. */
  void doubtUsersOnce() {
    if (doubtfulUsers.addAll(users.keySet())) {
      usedNanos = System.nanoTime();
    }
  }

  /** Whether it is open and has users, but none for which an Unmount is certain to come. */
  boolean mayBeAbandoned() {
    return wasOpened() && hasUsers() && doubtfulUsers.containsAll(users.keySet());
  }

  void saveUsers() {
    if (wasOpened()) {
      opened().saveUsers(users);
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
    return switch (state()) {
      case OPEN -> Instant.ofEpochMilli(opened().mountedMillis()).toString();
      case RESUMING -> null;
      case OPENING, DEAD, CLOSING -> "";
    };
  }

  /** The state, for display. */
  String describe() {
    return switch (state()) {
      case OPENING -> "being mounted";
      case RESUMING -> "being resumed";
      case OPEN -> "mounted";
      case DEAD ->
          "dead: this server was fenced, or the volume was unmounted externally; the next"
              + " mount recreates it";
      case CLOSING ->
          wasOpened() && opened().isWaitingForRoom()
              ? "being unmounted, once the disks have room for what was written"
              : "being unmounted";
    };
  }
}
