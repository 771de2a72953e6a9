package dev.trivet.nio.internal.vfs;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.CreationMask;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.OpenFlags;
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
  /** No inode has this number. Its lock serializes the moves of directories to other parents. */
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
          live -> live.use((session, files) -> open(session, files, path, mode, permissions)),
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

  private Handle open(
      Session session, FileSystem files, String path, OpenMode mode, int permissions)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      Location at = Location.of(files, path, mode.followsLinks());
      boolean isNew = mode.isExclusive() || (at.found() == null && mode.creates());
      Attributes file;
      try {
        file =
            isNew
                ? add(
                    session,
                    at,
                    () ->
                        files.create(
                            node(files, at, Modes.REGULAR | permissions).build(), CREATE_NEW_FLAGS))
                : openExisting(session, files, at.existing(), mode);
      } catch (TrivetException | ErrnoException e) {
        boolean hasRaced = Errnos.of(e) == Errno.ESTALE || Errnos.of(e) == Errno.EEXIST;
        if (!hasRaced || mode.isExclusive() || attempt == MAX_OPEN_ATTEMPTS) {
          throw e;
        }
        continue;
      }
      Handle handle = new Handle(volume, session, path, file, mode);
      try {
        if (mode.truncates() && !isNew) {
          handle.shrink(session, files, 0);
        }
        if (mode.unlinks() && !Modes.isDirectory(file)) {
          remove(session, files, at.refresh(files), path);
        }
        handle.loadSize(session, files);
        return handle;
      } catch (IOException | RuntimeException e) {
        handle.discard();
        throw e;
      }
    }
  }

  private static Attributes openExisting(
      Session session, FileSystem files, Attributes file, OpenMode mode) {
    if (Location.isLink(file)) {
      throw new ErrnoException(Errnos.ELOOP);
    }
    if (mode.writes() || !Modes.isDirectory(file)) {
      Modes.requireRegular(file);
      if (!files.open(file.getInode())) {
        session.blocks.invalidate(file.getInode());
      }
    }
    return file;
  }

  /** Creates a directory or a special file, by the type bits of the mode. */
  public void make(String path, int mode, int device) throws IOException {
    volume.change(
        path,
        (session, files) -> {
          Location at = Location.of(files, path, false);
          add(session, at, () -> files.make(node(files, at, mode).setDevice(device).build()));
        });
  }

  public void makeSymbolicLink(String path, ByteString target) throws IOException {
    volume.change(
        path,
        (session, files) -> {
          Location at = Location.of(files, path, false);
          add(
              session,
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
        (session, files) -> {
          long inode = Location.of(files, existing, false).existing().getInode();
          volume.losses.requireIntact(inode);
          Location at = Location.of(files, path, false);
          Link link =
              Link.newBuilder()
                  .setInode(inode)
                  .setParent(at.directory())
                  .setName(at.name())
                  .build();
          add(session, at, () -> files.link(link));
        });
  }

  private static Attributes add(Session session, Location at, Supplier<Attributes> creation) {
    if (at.found() != null) {
      throw new ErrnoException(Errno.EEXIST);
    }
    return session.exclusively(
        List.of(at.directory()),
        () -> {
          Attributes made = creation.get();
          session.watches.renamed(List.of(at.changeTo(made.getInode())));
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
    volume.change(
        path, (session, files) -> remove(session, files, Location.of(files, path, false), path));
  }

  private void remove(Session session, FileSystem files, Location located, String path)
      throws IOException {
    long removed = located.existing().getInode();
    try {
      session.exclusively(
          List.of(located.directory(), removed),
          () -> {
            Location at = located.refresh(files);
            if (Modes.isDirectory(at.existing())) {
              files.removeDirectory(at.directory(), at.name());
            } else {
              files.unlink(at.directory(), at.name());
            }
            if (at.existing().getLinks() <= 1) {
              volume.losses.forgetFile(at.existing().getInode());
            }
            session.watches.renamed(List.of(at.changeTo(0)));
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
        (session, files) ->
            rename(
                session,
                files,
                Location.of(files, source, false),
                Location.of(files, target, false),
                0));
  }

  /** As {@link java.nio.file.Files#move}. A file replaces another one atomically. */
  public void move(String source, String target, boolean replaces) throws IOException {
    volume.change(
        source,
        target,
        (session, files) -> {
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
          volume.losses.requireIntact(moved.getInode());
          if (old != null && (Modes.isDirectory(old) || Modes.isDirectory(moved))) {
            remove(session, files, to, target);
          }
          rename(session, files, from, to, replaces ? 0 : NameRules.NO_REPLACE);
        });
  }

  private void rename(Session session, FileSystem files, Location from, Location to, int flags) {
    // A file with lost writes must not replace a complete one.
    volume.losses.requireIntact(from.existing().getInode());
    boolean isRenamed =
        session.exclusively(
            List.of(from.directory(), to.directory()),
            () -> {
              Location source = from.refresh(files);
              return (from.directory() == to.directory() || !Modes.isDirectory(source.existing()))
                  && renameLocked(session, files, source, to.refresh(files), flags);
            });
    if (!isRenamed) {
      session.exclusively(
          List.of(RENAMES, from.directory(), to.directory()),
          () -> renameLocked(session, files, from.refresh(files), to.refresh(files), flags));
    }
  }

  private boolean renameLocked(
      Session session, FileSystem files, Location from, Location to, int flags) {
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
      session.core.forget(added.getPreviousInode());
      if (to.found() != null && to.existing().getLinks() <= 1) {
        volume.losses.forgetFile(added.getPreviousInode());
      }
      session.watches.renamed(List.of(from.changeTo(0), added));
    }
    return true;
  }
}
