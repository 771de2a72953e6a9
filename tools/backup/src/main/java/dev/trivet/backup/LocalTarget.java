package dev.trivet.backup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.DiskMap;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.files.Attributes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Writes a backup's files below a local directory. Java cannot create devices, FIFOs and sockets,
 * or set most extended attributes, so these are left out with a warning.
 *
 * <p>Each name is checked before it is used, which does not protect against a process that swaps a
 * directory for a symbolic link in between.
 */
final class LocalTarget {
  private static final int SET_ID_BITS = 06000;
  private static final int OWNER_BITS = 0700;

  private final FileContents contents;
  private final Consumer<String> warnings;
  private final Set<String> warned = new HashSet<>();

  /** The first paths of files that have several names, as URIs, by their inodes in the backup. */
  private final DiskMap linked;

  LocalTarget(FileContents contents, DiskMap linked, Consumer<String> warnings) {
    this.linked = linked;
    this.contents = contents;
    this.warnings = warnings;
  }

  /** Creates the directory if it does not exist. */
  TargetDirectory root(Path path) {
    ContainerFiles.requirePersistent(path);
    boolean isNew = !Files.isDirectory(path);
    try {
      return new Directory(Files.createDirectories(path).toRealPath(), isNew);
    } catch (IOException e) {
      throw failure(path, e);
    }
  }

  /** Only a URI can give a path bytes that are not text in the locale's encoding. */
  static Path pathOf(ByteString bytes) {
    StringBuilder uri = new StringBuilder("file:///");
    for (byte each : bytes.toByteArray()) {
      if (each != '/') {
        uri.append("%%%02x".formatted(each));
      } else if (uri.charAt(uri.length() - 1) != '/') {
        uri.append('/');
      }
    }
    Path path = Path.of(URI.create(uri.toString()));
    return bytes.byteAt(0) == '/' ? path : path.subpath(0, path.getNameCount());
  }

  static FileChannel createPrivate(Path path) throws IOException {
    return FileChannel.open(
        path,
        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  private void writeData(Path path, SavedFile file) throws IOException {
    try (FileChannel channel = createPrivate(path)) {
      contents.read(file, (offset, bytes) -> write(channel, offset, bytes.asReadOnlyByteBuffer()));
      long size = file.attributes().getSizeBytes();
      if (channel.size() < size) {
        write(channel, size - 1, ByteBuffer.allocate(1));
      }
      channel.force(true);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  static void write(FileChannel channel, long offset, ByteBuffer bytes) {
    try {
      for (long at = offset; bytes.hasRemaining(); ) {
        at += channel.write(bytes, at);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void setAttributes(Path path, SavedFile file, int permissions) throws IOException {
    Attributes saved = file.attributes();
    if (saved.getXattrBytes() > 0) {
      warnOnce("extended attributes and ACLs are restored only into a volume", file);
    }
    Files.getFileAttributeView(path, BasicFileAttributeView.class, NOFOLLOW_LINKS)
        .setTimes(
            FileTime.from(saved.getModifyTimeNanos(), TimeUnit.NANOSECONDS),
            FileTime.from(saved.getAccessTimeNanos(), TimeUnit.NANOSECONDS),
            null);
    int mode = permissions;
    try {
      Files.setAttribute(path, "unix:uid", saved.getUid(), NOFOLLOW_LINKS);
      Files.setAttribute(path, "unix:gid", saved.getGid(), NOFOLLOW_LINKS);
    } catch (FileSystemException e) {
      warnOnce("owners are not restored (" + FileErrors.reason(e) + ")", file);
      mode &= ~SET_ID_BITS;
    }
    if (!file.isSymbolicLink()) {
      Files.setAttribute(path, "unix:mode", mode, NOFOLLOW_LINKS);
    }
  }

  private void warnOnce(String warning, SavedFile file) {
    if (warned.add(warning)) {
      warnings.accept("warning: " + warning + "; first at " + file.path());
    }
  }

  static TrivetException failure(Path path, IOException cause) {
    return ErrorCode.LOCAL_IO.exception(
        "cannot write " + LostData.printable(path.toString()) + ": " + FileErrors.reason(cause),
        cause);
  }

  private final class Directory implements TargetDirectory {
    private final Path path;
    private final boolean isNew;

    Directory(Path path, boolean isNew) {
      this.path = path;
      this.isNew = isNew;
    }

    @Override
    public Kind kindOf(ByteString name) {
      Path child = path.resolve(pathOf(name));
      try {
        return Files.readAttributes(child, BasicFileAttributes.class, NOFOLLOW_LINKS).isDirectory()
            ? Kind.DIRECTORY
            : Kind.OTHER;
      } catch (NoSuchFileException _) {
        return Kind.ABSENT;
      } catch (IOException e) {
        throw failure(child, e);
      }
    }

    @Override
    public TargetDirectory open(ByteString name) {
      return new Directory(path.resolve(pathOf(name)), false);
    }

    @Override
    public TargetDirectory create(SavedFile directory) {
      Path child = path.resolve(pathOf(directory.name()));
      try {
        setAttributes(
            Files.createDirectory(child), directory, directory.permissions() | OWNER_BITS);
      } catch (IOException e) {
        throw failure(child, e);
      }
      return new Directory(child, true);
    }

    @Override
    public boolean put(SavedFile file, boolean replaces) {
      if (!file.isRegular() && !file.isSymbolicLink()) {
        warnOnce("devices, FIFOs and sockets are restored only into a volume", file);
        return false;
      }
      Path child = path.resolve(pathOf(file.name()));
      Path temporary = path.resolve(pathOf(PathRestore.temporaryName()));
      try {
        try {
          make(temporary, file);
          if (replaces) {
            Files.move(temporary, child, StandardCopyOption.ATOMIC_MOVE);
          } else {
            Files.move(temporary, child);
          }
        } finally {
          Files.deleteIfExists(temporary);
        }
      } catch (IOException e) {
        throw failure(child, e);
      }
      if (file.attributes().getLinks() > 1) {
        var _ =
            linked.update(
                DiskMap.bytes(file.inode()),
                first -> first == null ? ByteString.copyFromUtf8(child.toUri().toString()) : first);
      }
      return true;
    }

    private void make(Path temporary, SavedFile file) throws IOException {
      ByteString earlier = linked.get(DiskMap.bytes(file.inode()));
      if (earlier != null) {
        Files.createLink(temporary, Path.of(URI.create(earlier.toStringUtf8())));
        return;
      }
      if (file.isRegular()) {
        writeData(temporary, file);
      } else {
        Files.createSymbolicLink(temporary, pathOf(file.attributes().getSymlinkTarget()));
      }
      setAttributes(temporary, file, file.permissions());
    }

    @Override
    public void finish(SavedFile directory) {
      try (FileChannel channel = FileChannel.open(path)) {
        if (isNew) {
          setAttributes(path, directory, directory.permissions());
        }
        channel.force(true);
      } catch (IOException e) {
        throw failure(path, e);
      }
    }
  }
}
