package dev.trivet.tree;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.protobuf.ByteString;
import dev.trivet.files.posix.PosixAcl;
import dev.trivet.localio.FileErrors;
import dev.trivet.localio.PathCalls;
import dev.trivet.posix.Modes;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Gives a file of a {@code java.nio} file system its owner, group, ACLs and mode. Where the caller
 * or the disk cannot set one of them, the file gets fewer permissions, never more.
 */
public final class FileAccess {
  /**
   * Why a file did not get everything.
   *
   * @param ofOwner null if it has its owner and group
   */
  record Shortfall(@Nullable FileSystemException ofOwner, boolean lacksAcl, int permissions) {}

  private FileAccess() {}

  /**
   * Lets the users of a local file use the one that is to replace it, as far as the caller can.
   *
   * @param isPrivate whether it gets only the owner and the group, and the mode 0600
   */
  public static void handOver(Path old, Path replacement, boolean isPrivate) throws IOException {
    Metadata before = Metadata.of(LocalFile.named(old));
    var _ =
        grant(
            replacement,
            isPrivate
                ? before.withoutAcls().withPermissions(0600)
                : before.withPermissions(before.permissions() & 0777),
            PathCalls.LOCAL);
  }

  /** No link is followed. */
  static Shortfall grant(Path file, Metadata wanted, PathCalls calls) throws IOException {
    Metadata given = wanted;
    FileSystemException ofOwner = null;
    if (wanted.hasOwner()) {
      FileSystemException ofUser = tryToSet(file, "unix:uid", wanted.attributes().getUid());
      FileSystemException ofGroup = tryToSet(file, "unix:gid", wanted.attributes().getGid());
      ofOwner = ofUser == null ? ofGroup : ofUser;
      given = ofGroup == null ? given : given.forAnotherGroup();
      given =
          ofOwner == null
              ? given
              : given.withPermissions(given.permissions() & ~Metadata.SET_ID_BITS);
    }
    if (Modes.type(wanted.attributes()) != Modes.SYMBOLIC_LINK) {
      if (wanted.hasOwner()) {
        given = setAcls(file, given, calls);
      }
      Files.setAttribute(file, "unix:mode", given.permissions(), NOFOLLOW_LINKS);
    }
    return new Shortfall(ofOwner, given.acls().size() < wanted.acls().size(), given.permissions());
  }

  private static @Nullable FileSystemException tryToSet(Path file, String attribute, int id)
      throws IOException {
    try {
      Files.setAttribute(file, attribute, id, NOFOLLOW_LINKS);
      return null;
    } catch (FileSystemException e) {
      if (FileErrors.hitsAllFiles(e)) {
        throw e;
      }
      return e;
    }
  }

  /** Also removes those that the file has inherited. Returns what the file has got. */
  private static Metadata setAcls(Path file, Metadata wanted, PathCalls calls) throws IOException {
    try {
      for (ByteString name :
          Modes.isDirectory(wanted.attributes()) ? Metadata.ACLS : List.of(PosixAcl.ACCESS)) {
        if (!Objects.equals(calls.xattr(file, name), wanted.xattr(name))) {
          calls.setXattr(file, name, wanted.xattr(name));
        }
      }
      return wanted;
    } catch (FileSystemException e) {
      if (wanted.acls().isEmpty() || FileErrors.hitsAllFiles(e)) {
        throw e;
      }
      return setAcls(file, wanted.withoutAcls(), calls);
    }
  }
}
