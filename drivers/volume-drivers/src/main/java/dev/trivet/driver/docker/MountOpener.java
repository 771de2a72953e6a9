package dev.trivet.driver.docker;

import java.io.IOException;
import java.nio.file.Path;

/** Mounts volumes; blocks as long as it takes. */
@FunctionalInterface
interface MountOpener {
  /**
   * Mounts a volume on a directory, which is created if needed.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_IN_USE, VOLUME_NOT_FOUND, or why the cluster
   *     did not respond
   * @throws IOException if the kernel rejects the mount
   */
  OpenMount open(String volume, Path directory) throws IOException;
}
