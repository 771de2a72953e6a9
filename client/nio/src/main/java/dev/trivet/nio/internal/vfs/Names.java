package dev.trivet.nio.internal.vfs;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.internal.CreationMask;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.mount.posix.OpenFlags;
import dev.trivet.posix.Modes;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.sharing.NameChange;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/** Creates, opens, renames and removes names, by path. Thread-safe. */
public final class Names {
  /** No inode has this number. Its lock serializes the renames between directories. */
  private static final long RENAMES = 0;

  /** O_RDWR | O_EXCL. */
  private static final OpenFlags CREATE_NEW_FLAGS = new OpenFlags(0202);

  /** Each retry follows a concurrent change of the same name. */
  private static final int MAX_OPEN_ATTEMPTS = 100;

  private final Volume volume;

  public Names(Volume volume) {
    this.volume = volume;
  }

  /** Opens a file, or a directory for {@link Handle#sync}. */
  public Handle open(String path, OpenMode mode, int permissions) throws IOException {
    boolean changes = mode.writes() || mode.unlinks();
    if (changes) {
      volume.requireWritable();
    }
    try {
      return volume.call(
          changes ? Calls.Kind.CHANGE : Calls.Kind.QUERY,
          path,
          isAbandoned -> volume.core.use(files -> open(files, path, mode, permissions)),
          Handle::discard);
    } catch (FileSystemException e) {
      if (!mode.followsLinks()
          && !mode.isExclusive()
          && e.getCause() instanceof ErrnoException cause
          && cause.errno() == Errnos.ELOOP) {
        throw new IOException(path + ": the options forbid following a symbolic link", e);
      }
      throw e;
    }
  }

  private Handle open(FileSystem files, String path, OpenMode mode, int permissions)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      Location at = Location.of(files, path, mode.followsLinks());
      boolean isNew = mode.isExclusive() || (at.found() == null && mode.creates());
      Attributes file;
      try {
        file =
            isNew
                ? add(
                    at,
                    () ->
                        files.create(
                            node(files, at, Modes.REGULAR | permissions).build(), CREATE_NEW_FLAGS))
                : openExisting(files, at.existing(), mode);
      } catch (TrivetException | ErrnoException e) {
        boolean hasRaced = Errnos.of(e) == Errno.ESTALE || Errnos.of(e) == Errno.EEXIST;
        if (!hasRaced || mode.isExclusive() || attempt == MAX_OPEN_ATTEMPTS) {
          throw e;
        }
        continue;
      }
      Handle handle = new Handle(volume, path, file, mode);
      try {
        if (mode.truncates() && !isNew) {
          handle.shrink(files, 0);
        }
        if (mode.unlinks() && !Modes.isDirectory(file)) {
          remove(files, at.refresh(files), path);
        }
        handle.loadSize(files);
        return handle;
      } catch (IOException | RuntimeException e) {
        handle.discard();
        throw e;
      }
    }
  }

  private Attributes openExisting(FileSystem files, Attributes file, OpenMode mode) {
    if (Location.isLink(file)) {
      throw new ErrnoException(Errnos.ELOOP);
    }
    if (mode.writes() || !Modes.isDirectory(file)) {
      Modes.requireRegular(file);
      if (!files.open(file.getInode())) {
        volume.blocks.invalidate(file.getInode());
      }
    }
    return file;
  }

  /** Creates a directory or a special file, by the type bits of the mode. */
  public void make(String path, int mode, int device) throws IOException {
    volume.change(
        path,
        files -> {
          Location at = Location.of(files, path, false);
          add(at, () -> files.make(node(files, at, mode).setDevice(device).build()));
        });
  }

  public void makeSymbolicLink(String path, ByteString target) throws IOException {
    volume.change(
        path,
        files -> {
          Location at = Location.of(files, path, false);
          add(
              at,
              () ->
                  files.make(
                      node(files, at, Modes.SYMBOLIC_LINK | 0777)
                          .setSymlinkTarget(target)
                          .build()));
        });
  }

  public void link(String path, String existing) throws IOException {
    volume.change(
        path,
        files -> {
          long inode = Location.of(files, existing, false).existing().getInode();
          Location at = Location.of(files, path, false);
          Link link =
              Link.newBuilder()
                  .setInode(inode)
                  .setParent(at.directory())
                  .setName(at.name())
                  .build();
          add(at, () -> files.link(link));
        });
  }

  private Attributes add(Location at, Supplier<Attributes> creation) {
    if (at.found() != null) {
      throw new ErrnoException(Errno.EEXIST);
    }
    return volume.exclusively(
        List.of(at.directory()),
        () -> {
          Attributes made = creation.get();
          volume.watches().renamed(List.of(at.changeTo(made.getInode())));
          return made;
        });
  }

  private MakeNode.Builder node(FileSystem files, Location at, int mode) {
    VolumeSettings settings = volume.settings;
    MakeNode.Builder node =
        MakeNode.newBuilder()
            .setParent(at.directory())
            .setName(at.name())
            .setMode(mode)
            .setUid(Objects.requireNonNullElse(settings.uid(), at.parent().getUid()))
            .setGid(Objects.requireNonNullElse(settings.gid(), at.parent().getGid()));
    return (mode & Modes.TYPE_BITS) == Modes.SYMBOLIC_LINK
        ? node
        : CreationMask.apply(files, at.directory(), node, settings.umask());
  }

  /** Removes a file or an empty directory. */
  public void delete(String path) throws IOException {
    volume.change(path, files -> remove(files, Location.of(files, path, false), path));
  }

  private void remove(FileSystem files, Location located, String path) throws IOException {
    long removed = located.existing().getInode();
    try {
      volume.exclusively(
          List.of(located.directory(), removed),
          () -> {
            Location at = located.refresh(files);
            if (Modes.isDirectory(at.existing())) {
              files.removeDirectory(at.directory(), at.name());
            } else {
              files.unlink(at.directory(), at.name());
            }
            volume.watches().renamed(List.of(at.changeTo(0)));
            return at;
          });
    } catch (TrivetException | ErrnoException e) {
      if (Errnos.of(e) != Errno.ENOTEMPTY) {
        throw e;
      }
      IOException failure = new DirectoryNotEmptyException(path);
      failure.initCause(e);
      throw failure;
    }
  }

  /** As rename(2). */
  public void rename(String source, String target) throws IOException {
    volume.change(
        source,
        target,
        files ->
            rename(files, Location.of(files, source, false), Location.of(files, target, false), 0));
  }

  /** As {@link java.nio.file.Files#move}. A file replaces another one atomically. */
  public void move(String source, String target, boolean replaces) throws IOException {
    volume.change(
        source,
        target,
        files -> {
          Location from = Location.ofSource(files, source, false);
          Attributes moved = from.existing();
          Location to = Location.of(files, target, false);
          Attributes old = to.found();
          if (old != null && old.getInode() == moved.getInode()) {
            return;
          }
          if (old != null && !replaces) {
            throw new FileAlreadyExistsException(target);
          }
          if (old != null && (Modes.isDirectory(old) || Modes.isDirectory(moved))) {
            remove(files, to, target);
          }
          rename(files, from, to, replaces ? 0 : NameRules.NO_REPLACE);
        });
  }

  private void rename(FileSystem files, Location source, Location target, int flags) {
    List<Long> locked =
        source.directory() == target.directory()
            ? List.of(source.directory())
            : List.of(RENAMES, source.directory(), target.directory());
    volume.exclusively(
        locked,
        () -> {
          Location from = source.refresh(files);
          Location to = target.refresh(files);
          NameChange added = to.changeTo(from.existing().getInode());
          if (added.getInode() != added.getPreviousInode()) {
            files.rename(
                Rename.newBuilder()
                    .setOldParent(from.directory())
                    .setOldName(from.name())
                    .setNewParent(to.directory())
                    .setNewName(to.name())
                    .setFlags(flags)
                    .build());
            // The core keeps a replaced file for opens that race with the rename. Ours retry.
            volume.core.forget(added.getPreviousInode());
            volume.watches().renamed(List.of(from.changeTo(0), added));
          }
          return to;
        });
  }
}
