package dev.trivet.cli.objects;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Downloads to a file. The file appears under its name only when it is complete, and has the group
 * and permissions of the one that it replaces. A device or pipe is written to instead of replaced.
 */
public final class AtomicDownload {
  /** The same limit as in Linux. */
  private static final int MAX_LINKS = 40;

  private static final Set<PosixFilePermission> OWNER_ALONE =
      PosixFilePermissions.fromString("rw-------");

  private AtomicDownload() {}

  /** Writes the bytes and returns their metadata. */
  public interface Content<A> {
    A writeTo(OutputStream out) throws IOException;
  }

  /**
   * Writes the file, and returns what the content returned.
   *
   * @param named the destination; a link is followed
   */
  public static <A> A into(Path named, Content<A> content) throws IOException {
    return into(named, false, content);
  }

  /** The same for a file that only its owner may read, whatever the replaced one allowed. */
  public static <A> A intoPrivate(Path named, Content<A> content) throws IOException {
    return into(named, true, content);
  }

  private static <A> A into(Path named, boolean isPrivate, Content<A> content) throws IOException {
    // The kernel follows the links here: those in /dev/fd lead to pipes, which have no path.
    PosixFileAttributes old =
        Files.exists(named) ? Files.readAttributes(named, PosixFileAttributes.class) : null;
    if (old != null && !old.isRegularFile()) {
      try (OutputStream out = Files.newOutputStream(named, StandardOpenOption.WRITE)) {
        return content.writeTo(out);
      }
    }
    Path file = followed(named);
    String random = Long.toHexString(ThreadLocalRandom.current().nextLong());
    // Without the file's own name, which may already be as long as a name can be.
    Path part = file.resolveSibling(".trivet-" + random + ".part");
    try {
      if (old == null && !isPrivate) {
        Files.createFile(part);
      } else {
        // The new content may be as private as the old.
        Files.createFile(part, PosixFilePermissions.asFileAttribute(OWNER_ALONE));
      }
      A known = write(part, content);
      if (old != null) {
        grantAsBefore(part, old, isPrivate ? OWNER_ALONE : old.permissions());
      }
      Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
      return known;
    } finally {
      Files.deleteIfExists(part);
    }
  }

  /** Gives the file the owner and group of the replaced one, and these permissions. */
  private static void grantAsBefore(
      Path part, PosixFileAttributes old, Set<PosixFilePermission> wanted) throws IOException {
    Set<PosixFilePermission> permissions = wanted;
    try {
      var _ = Files.setOwner(part, old.owner());
    } catch (FileSystemException _) {
      // Only root can change the owner. Any other user had access to the old file, and owns the new
      // one.
    }
    try {
      Files.setAttribute(part, "posix:group", old.group());
    } catch (FileSystemException _) {
      // Only a member of the group can assign it. The old file gave any other group only the
      // permissions of others.
      permissions = asForOthers(permissions);
    }
    Files.setPosixFilePermissions(part, permissions);
  }

  /** The same permissions, but the group's are those that others have. */
  static Set<PosixFilePermission> asForOthers(Set<PosixFilePermission> permissions) {
    String all = PosixFilePermissions.toString(permissions);
    String others = all.substring(6);
    return PosixFilePermissions.fromString(all.substring(0, 3) + others + others);
  }

  /** Resolves links, even if the target does not exist yet. */
  private static Path followed(Path named) throws IOException {
    Path file = named;
    for (int links = 0; links < MAX_LINKS && Files.isSymbolicLink(file); links++) {
      file = file.resolveSibling(Files.readSymbolicLink(file));
    }
    return file;
  }

  private static <A> A write(Path part, Content<A> content) throws IOException {
    try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
      A known = content.writeTo(Channels.newOutputStream(channel));
      channel.force(true);
      return known;
    }
  }
}
