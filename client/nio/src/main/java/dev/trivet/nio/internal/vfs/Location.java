package dev.trivet.nio.internal.vfs;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.NameChange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where a path leads; see path_resolution(7). The volume's root is the root of absolute links.
 *
 * @param name in the parent; empty for the root and for a path that ends in a dot or two
 * @param found null if the name does not exist
 * @param realNames from the root, without links and dots
 */
record Location(
    Attributes parent, ByteString name, @Nullable Attributes found, List<String> realNames) {
  private static final int MAX_LINKS = 40;
  private static final Splitter NAMES = Splitter.on('/').omitEmptyStrings();

  /** Resolves a path, of which only the last name may be missing. */
  static Location of(FileSystem files, String path, boolean followsLast) {
    Deque<String> ahead = new ArrayDeque<>(NAMES.splitToList(path));
    List<Attributes> directories = new ArrayList<>(List.of(files.attributes(InodeRules.ROOT)));
    List<String> names = new ArrayList<>();
    int links = 0;
    while (!ahead.isEmpty()) {
      String next = ahead.removeFirst();
      if (next.equals("..") && !names.isEmpty()) {
        directories.removeLast();
        names.removeLast();
      }
      if (next.equals(".") || next.equals("..")) {
        continue;
      }
      ByteString name = NameCodec.encode(next);
      Attributes found = files.lookup(directories.getLast().getInode(), name);
      if (found != null && isLink(found) && (followsLast || !ahead.isEmpty())) {
        if (++links > MAX_LINKS) {
          throw new ErrnoException(Errnos.ELOOP);
        }
        String target = NameCodec.decode(found.getSymlinkTarget());
        if (target.startsWith("/")) {
          directories.subList(1, directories.size()).clear();
          names.clear();
        }
        NAMES
            .splitToList(target.endsWith("/") ? target + "." : target)
            .reversed()
            .forEach(ahead::addFirst);
        continue;
      }
      names.add(next);
      Location location = new Location(directories.getLast(), name, found, names);
      if (ahead.isEmpty()) {
        return location;
      }
      if (!Modes.isDirectory(location.existing())) {
        throw ErrorCode.NOT_A_DIRECTORY.exception();
      }
      directories.add(location.existing());
    }
    return new Location(directories.getLast(), ByteString.EMPTY, directories.getLast(), names);
  }

  /** As {@link #of}, but a path below a file is missing, as some calls of the JDK report it. */
  static Location ofSource(FileSystem files, String path, boolean followsLast) {
    try {
      return of(files, path, followsLast);
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.NOT_A_DIRECTORY
          ? ErrorCode.NO_ENTRY.exception("a part of the path is not a directory", e)
          : e;
    }
  }

  /** The file that a path without dots and followed links names; null unless all is cached. */
  static @Nullable Attributes cached(MountedSession core, String path, boolean followsLast) {
    Attributes found = null;
    for (String next : NAMES.split(path)) {
      if (found != null && !Modes.isDirectory(found)) {
        return null;
      }
      found =
          core.lookUpCached(
              found == null ? InodeRules.ROOT : found.getInode(), NameCodec.encode(next));
      if (found == null) {
        return null;
      }
    }
    return found != null && followsLast && isLink(found) ? null : found;
  }

  static boolean isLink(Attributes file) {
    return Modes.type(file) == Modes.SYMBOLIC_LINK;
  }

  long directory() {
    return parent.getInode();
  }

  Attributes existing() {
    if (found == null) {
      throw new ErrnoException(Errno.ENOENT);
    }
    return found;
  }

  /** Looks the name up again, once its directory is locked. */
  Location refresh(FileSystem files) {
    if (name.isEmpty()) {
      throw new ErrnoException(Errno.EBUSY);
    }
    return new Location(parent, name, files.lookup(directory(), name), realNames);
  }

  /** The change that gives the name to an inode, or removes it if that is 0. */
  NameChange changeTo(long inode) {
    return NameChange.newBuilder()
        .setParent(directory())
        .setName(name)
        .setPreviousInode(found == null ? 0 : found.getInode())
        .setInode(inode)
        .build();
  }
}
