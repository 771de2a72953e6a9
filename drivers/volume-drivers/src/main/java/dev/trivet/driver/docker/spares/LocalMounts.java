package dev.trivet.driver.docker.spares;

import java.nio.file.Path;
import java.util.Set;

/**
 * This server's mounts, as spares need them. Methods block, and throw {@link
 * dev.trivet.errors.TrivetException}.
 */
public interface LocalMounts {
  /**
   * Mounts the volume for a replica that is about to start, in one attempt. No container may be
   * using it here.
   */
  void reserve(String volume);

  /** Ends a reservation, and the mount unless a container uses it. */
  void release(String volume);

  /**
   * Makes a container the user of a reserved mount, and returns its directory. No other may be
   * using it.
   *
   * @param ownIds those that the same container has for other paths
   */
  Path claim(String volume, String mountId, Set<String> ownIds);

  /** Whether the volume is reserved, and has no other users than these. */
  boolean isReservedFor(String volume, Set<String> mountIds);

  /** Whether a mount that works has a container or a reservation. */
  boolean isInUse(String volume);
}
