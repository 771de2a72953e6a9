package dev.trivet.nio.internal;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.protobuf.ByteString;
import dev.trivet.files.cache.Listing;
import dev.trivet.nio.internal.vfs.OpenMode;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.SetAttributes;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Copies or moves one file, within a volume or between two. */
final class Copy {
  private final VolumePath source;
  private final VolumePath target;
  private final VolumeFileSystem from;
  private final VolumeFileSystem to;

  Copy(VolumePath source, VolumePath target) {
    this.source = source;
    this.target = target;
    this.from = source.getFileSystem();
    this.to = target.getFileSystem();
  }

  void move(List<CopyOption> options) throws IOException {
    requireOnly(options, Set.of(ATOMIC_MOVE, REPLACE_EXISTING, NOFOLLOW_LINKS));
    if (!from.equals(to)) {
      moveBetweenVolumes(options);
    } else if (options.contains(ATOMIC_MOVE)) {
      from.names.rename(source.toString(), target.toString());
    } else {
      from.names.move(source.toString(), target.toString(), options.contains(REPLACE_EXISTING));
    }
  }

  private void moveBetweenVolumes(List<CopyOption> options) throws IOException {
    if (options.contains(ATOMIC_MOVE)) {
      throw new AtomicMoveNotSupportedException(
          source.toString(), target.toString(), "the file systems differ");
    }
    from.volume.requireWritable();
    Attributes file = from.inodes.existing(source.toString(), false);
    if (Modes.isDirectory(file)
        && !from.inodes
            .list(source.toString(), file.getInode(), new Listing(ByteString.EMPTY))
            .names()
            .isEmpty()) {
      throw new DirectoryNotEmptyException(source.toString());
    }
    List<CopyOption> all = new ArrayList<>(options);
    all.addAll(List.of(COPY_ATTRIBUTES, NOFOLLOW_LINKS));
    if (copy(all)) {
      // Otherwise a crash could keep the removal and lose the copy.
      try (FileChannel directory = FileChannel.open(target.resolveSibling("."))) {
        directory.force(true);
      }
      from.names.delete(source.toString());
    }
  }

  /** Returns false if both paths name the same file. */
  boolean copy(List<CopyOption> options) throws IOException {
    requireOnly(options, Set.of(COPY_ATTRIBUTES, REPLACE_EXISTING, NOFOLLOW_LINKS));
    Attributes file = from.inodes.existing(source.toString(), !options.contains(NOFOLLOW_LINKS));
    Attributes old = to.inodes.find(target.toString());
    if (old != null) {
      if (old.getInode() == file.getInode()
          && from.volume.identity().equals(to.volume.identity())) {
        return false;
      }
      if (!options.contains(REPLACE_EXISTING)) {
        throw new FileAlreadyExistsException(target.toString());
      }
      to.names.delete(target.toString());
    }
    switch (Modes.type(file)) {
      case Modes.REGULAR -> copyContent(file.getMode() & 0777);
      case Modes.SYMBOLIC_LINK ->
          to.names.makeSymbolicLink(target.toString(), file.getSymlinkTarget());
      default -> to.names.make(target.toString(), file.getMode(), file.getDevice());
    }
    if (options.contains(COPY_ATTRIBUTES)) {
      copyAttributes(file);
    }
    return true;
  }

  private void copyContent(int permissions) throws IOException {
    try (VolumeChannel in = VolumeChannel.open(source, new OpenMode(Set.of(READ)), 0, false)) {
      VolumeChannel out =
          VolumeChannel.open(target, new OpenMode(Set.of(WRITE, CREATE_NEW)), permissions, false);
      try (out) {
        out.fillFrom(in);
      } catch (IOException e) {
        try {
          to.names.delete(target.toString());
        } catch (IOException second) {
          e.addSuppressed(second);
        }
        throw e;
      }
    }
  }

  private void copyAttributes(Attributes file) throws IOException {
    SetAttributes.Builder change =
        SetAttributes.newBuilder()
            .setUid(file.getUid())
            .setGid(file.getGid())
            .setAccessTimeNanos(file.getAccessTimeNanos())
            .setModifyTimeNanos(file.getModifyTimeNanos());
    if (Modes.type(file) != Modes.SYMBOLIC_LINK) {
      change.setMode(file.getMode() & Modes.PERMISSION_BITS);
      UserView attributes = new UserView(source, true);
      for (String name : file.getXattrBytes() == 0 ? List.<String>of() : attributes.list()) {
        new UserView(target, false).set(name, attributes.get(name));
      }
    }
    to.inodes.set(target.toString(), false, change);
  }

  private static void requireOnly(List<CopyOption> options, Set<CopyOption> supported) {
    for (CopyOption option : options) {
      if (!supported.contains(option)) {
        throw new UnsupportedOperationException(option + " is not supported");
      }
    }
  }
}
