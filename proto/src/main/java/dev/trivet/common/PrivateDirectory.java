package dev.trivet.common;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Closes a directory to other accounts, whatever the modes of the files below it are. */
public final class PrivateDirectory {
  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rwx------");

  private PrivateDirectory() {}

  /**
   * Creates the directory if necessary, and gives it the mode 700. A directory of another owner
   * keeps its mode if it admits only its group, as a Kubernetes volume with {@code fsGroup} can.
   *
   * @return the directory
   * @throws dev.trivet.errors.TrivetException LOCAL_IO if every account can enter it, and its mode
   *     cannot be changed
   */
  public static Path create(Path directory) throws IOException {
    Set<PosixFilePermission> before =
        Files.getPosixFilePermissions(Files.createDirectories(directory));
    try {
      if (!before.equals(OWNER_ONLY)) {
        Files.setPosixFilePermissions(directory, OWNER_ONLY);
      }
    } catch (FileSystemException e) {
      if (before.contains(PosixFilePermission.OTHERS_EXECUTE)) {
        throw ErrorCode.LOCAL_IO.exception(
            "every account can enter %s, and this process cannot change its mode; make the process's user its owner, or name a new directory below it"
                .formatted(directory),
            e);
      }
    }
    return directory;
  }
}
