package dev.trivet.localio;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/** Keeps commands in Trivet's image from writing files that are removed with the container. */
public final class ContainerFiles {
  /** Set by the image's entry point. Other containers may be permanent, and are not checked. */
  private static final String PROPERTY = "trivet.ephemeral";

  private static final Set<String> OWN_MOUNTS = Set.of("/", "/dev", "/dev/shm");
  private static final Pattern ANONYMOUS_VOLUME = Pattern.compile(".*/[0-9a-f]{64}/_data");
  private static final int MAX_LINKS = 40;

  private ContainerFiles() {}

  /**
   * Checks a file or directory that is about to be written. It need not exist.
   *
   * @throws TrivetException INVALID_ARGUMENT if it would be removed with the container
   */
  public static void requirePersistent(Path destination) {
    if (isEphemeral(destination)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          ("%s is inside the container and would be removed with it; write to a directory that is"
                  + " mounted with 'docker run -v', or allow it with TRIVET_JVM_OPTIONS=-D%s=false")
              .formatted(destination.toAbsolutePath(), PROPERTY));
    }
  }

  /** Whether the destination would be removed with the container. False outside the image. */
  public static boolean isEphemeral(Path destination) {
    if (!Boolean.getBoolean(PROPERTY)) {
      return false;
    }
    try {
      // Unlike readString, this accepts mount points whose names are not UTF-8.
      byte[] mounts = Files.readAllBytes(Path.of("/proc/self/mountinfo"));
      return isEphemeral(destination, new String(mounts, UTF_8));
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception(
          "cannot find the file system of " + destination + ": " + FileErrors.describe(e), e);
    }
  }

  /** Decides by a mount table in the format of proc_pid_mountinfo(5). */
  static boolean isEphemeral(Path destination, String mountTable) throws IOException {
    if (Files.exists(destination)
        && Files.readAttributes(destination, BasicFileAttributes.class).isOther()) {
      return false; // A pipe or device, such as /dev/stdout.
    }
    String path = escape(resolve(destination.toAbsolutePath(), MAX_LINKS)) + "/";
    String mountPoint = "/";
    String source = "";
    for (String line : mountTable.split("\n", -1)) {
      String[] fields = line.split(" ", -1);
      if (fields.length > 4
          && path.startsWith(fields[4] + "/")
          && fields[4].length() >= mountPoint.length()) {
        source = fields[3];
        mountPoint = fields[4];
      }
    }
    return OWN_MOUNTS.contains(mountPoint) || ANONYMOUS_VOLUME.matcher(source).matches();
  }

  /** Like {@link Path#toRealPath}, but the path or a link's target may be missing. */
  private static Path resolve(Path path, int linksLeft) throws IOException {
    if (Files.exists(path) || linksLeft == 0) {
      return path.toRealPath();
    }
    if (Files.isSymbolicLink(path)) {
      return resolve(path.resolveSibling(Files.readSymbolicLink(path)), linksLeft - 1);
    }
    return resolve(Objects.requireNonNull(path.getParent()), linksLeft)
        .resolve(path.getFileName())
        .normalize();
  }

  private static String escape(Path path) {
    return path.toString()
        .replace("\\", "\\134")
        .replace(" ", "\\040")
        .replace("\t", "\\011")
        .replace("\n", "\\012");
  }
}
