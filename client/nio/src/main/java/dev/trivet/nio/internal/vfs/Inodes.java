package dev.trivet.nio.internal.vfs;

import com.google.protobuf.ByteString;
import dev.trivet.client.internal.session.SessionCalls;
import dev.trivet.errors.Errno;
import dev.trivet.files.cache.Listing;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.Privileges;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.xattr.Xattrs;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads directories, and reads and changes attributes, by path. Thread-safe. */
public final class Inodes {
  private final Volume volume;

  public Inodes(Volume volume) {
    this.volume = volume;
  }

  /** As {@link #attributes}, but a path below a file counts as missing. */
  public Attributes existing(String path, boolean follows) throws IOException {
    Attributes cached = cached(path, follows);
    return cached != null
        ? cached
        : volume.query(
            path, (session, files) -> Location.ofSource(files, path, follows).existing());
  }

  public Attributes attributes(String path, boolean follows) throws IOException {
    Attributes cached = cached(path, follows);
    return cached != null
        ? cached
        : volume.query(path, (session, files) -> Location.of(files, path, follows).existing());
  }

  /**
   * Saves the two thread switches of a call; null if that is not possible. A virtual thread must
   * not take the core's lock: if it waited for it and then got no carrier, the core's threads could
   * stall behind it.
   */
  private @Nullable Attributes cached(String path, boolean follows) {
    Session session = volume.session();
    if (Thread.currentThread().isVirtual()) {
      return null;
    }
    Attributes found = Location.cached(session.core, path, follows);
    return session.isCertain() && !volume.isClosed() ? found : null;
  }

  /** Null if the last name does not exist. A link is not followed. */
  public @Nullable Attributes find(String path) throws IOException {
    return volume.<@Nullable Attributes>query(
        path, (session, files) -> Location.of(files, path, false).found());
  }

  public String realPath(String path) throws IOException {
    return volume.query(
        path,
        (session, files) -> {
          Location at = Location.of(files, path, true);
          at.existing();
          return "/" + String.join("/", at.realNames());
        });
  }

  /** The inode number of a directory. */
  public long directory(String path) throws IOException {
    try {
      return attributes(path + "/.", true).getInode();
    } catch (FileSystemException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw Errnos.of(cause) == Errno.ENOTDIR
          ? new NotDirectoryException(path)
          : Errnos.toException(cause, path, null);
    }
  }

  /** The next names of a directory; none if it was removed. */
  public Listing.Batch list(String path, long directory, Listing listing) throws IOException {
    try {
      return volume.query(path, (session, files) -> listing.next(files.names(directory)));
    } catch (NoSuchFileException e) {
      return new Listing.Batch(List.of(), listing);
    }
  }

  /** See {@link Listing#keepAhead}. */
  public Listing keepAhead(String path, long directory, Listing listing) throws IOException {
    try {
      return volume.query(path, (session, files) -> listing.keepAhead(files.names(directory)));
    } catch (NoSuchFileException e) {
      return listing;
    }
  }

  /** Takes inodes back from the mounts that own them, so that their changes are reported. */
  public void recall(String path, List<Long> numbers) throws IOException {
    if (volume.session().core.session().isShared()) {
      volume.perform(
          Calls.Kind.QUERY,
          path,
          (session, files) -> {
            for (long inode : numbers) {
              SessionCalls.ifPresent(() -> files.attributes(inode));
            }
          });
    }
  }

  /** Changes anything but the size. */
  public void set(String path, boolean follows, SetAttributes.Builder change) throws IOException {
    volume.change(
        path,
        (session, files) -> {
          Attributes file = Location.of(files, path, follows).existing();
          if (change.hasMode() && Location.isLink(file)) {
            throw new ErrnoException(Errno.EOPNOTSUPP);
          }
          session.modify(
              file.getInode(),
              () -> {
                if (change.hasUid() || change.hasGid()) {
                  Privileges.drop(files, file.getInode(), true);
                }
                return files.setAttributes(change.setInode(file.getInode()).build());
              });
        });
  }

  public Xattrs xattrs(String path, boolean follows) throws IOException {
    return volume.query(
        path,
        (session, files) -> files.xattrs(Location.of(files, path, follows).existing().getInode()));
  }

  /** Sets an extended attribute, or removes it if the value is null. */
  public void setXattr(String path, boolean follows, ByteString name, @Nullable ByteString value)
      throws IOException {
    volume.change(
        path,
        (session, files) -> {
          Attributes file = Location.of(files, path, follows).existing();
          if (!Modes.isRegular(file) && !Modes.isDirectory(file)) {
            throw new ErrnoException(Errno.EPERM);
          }
          session.modify(
              file.getInode(),
              () -> {
                if (value != null) {
                  files.setXattr(
                      SetXattr.newBuilder()
                          .setInode(file.getInode())
                          .setName(name)
                          .setValue(value)
                          .build());
                } else if (!files.removeXattr(file.getInode(), name)) {
                  throw new ErrnoException(Errno.ENODATA);
                }
                return file;
              });
        });
  }
}
