package dev.trivet.backup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A local directory that blobs or keys are written to. Files and directories are private to their
 * owner, and a file appears only once it is complete. Symbolic links below the directory are never
 * followed, with the same limit as in {@link LocalTarget}.
 */
final class ExportDirectory {
  /** Writes a file's bytes in order. */
  interface Content {
    void writeTo(Consumer<ByteString> sink);
  }

  private final Path root;
  private final PathRestore.Existing existing;

  /** The directory of the last file, whose names are not durable yet. */
  private @Nullable Path unsynced;

  ExportDirectory(Path root, PathRestore.Existing existing) {
    ContainerFiles.requirePersistent(root);
    this.root = root.toAbsolutePath();
    this.existing = existing;
  }

  /**
   * Returns whether a file of this name exists, and throws if anything is in the way.
   *
   * @param path from {@link ExportNames}
   */
  boolean check(List<ByteString> path, boolean isDirectory) {
    Path at = root;
    for (int depth = 1; depth <= path.size(); depth++) {
      at = at.resolve(LocalTarget.pathOf(path.get(depth - 1)));
      if (!Files.exists(at, NOFOLLOW_LINKS)) {
        return false;
      }
      boolean needsDirectory = isDirectory || depth < path.size();
      if (Files.isDirectory(at, NOFOLLOW_LINKS) != needsDirectory) {
        throw needsDirectory
            ? ErrorCode.NOT_A_DIRECTORY.exception(
                shown(at) + " is a file or symbolic link in the target, but has to be a directory")
            : ErrorCode.IS_A_DIRECTORY.exception(
                shown(at) + " is a directory in the target, but not in the backup");
      }
    }
    if (!isDirectory && existing == PathRestore.Existing.FAIL) {
      throw ErrorCode.ENTRY_EXISTS.exception(shown(at) + " exists in the target");
    }
    return !isDirectory;
  }

  /** Creates a directory and its parents, as far as they do not exist. */
  Path makeDirectory(List<ByteString> path) {
    var _ = check(path, /* isDirectory= */ true);
    Path directory = root;
    for (ByteString name : path) {
      directory = directory.resolve(LocalTarget.pathOf(name));
    }
    try {
      Path oldest = directory;
      while (!Files.isDirectory(oldest)) {
        oldest = requireNonNull(oldest.getParent());
      }
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      for (Path made = directory; !made.equals(oldest); made = requireNonNull(made.getParent())) {
        sync(requireNonNull(made.getParent()));
      }
    } catch (IOException e) {
      throw LocalTarget.failure(directory, e);
    }
    return directory;
  }

  /**
   * Returns false if it has kept a file that exists.
   *
   * @param modifiedMillis 0 for now
   */
  boolean write(List<ByteString> path, long modifiedMillis, Content content) {
    if (check(path, /* isDirectory= */ false) && existing == PathRestore.Existing.KEEP) {
      return false;
    }
    Path directory = makeDirectory(path.subList(0, path.size() - 1));
    Path file = directory.resolve(LocalTarget.pathOf(path.getLast()));
    Path temporary = directory.resolve(LocalTarget.pathOf(PathRestore.temporaryName()));
    if (!directory.equals(unsynced)) {
      finish();
      unsynced = directory;
    }
    try {
      try (FileChannel channel = LocalTarget.createPrivate(temporary)) {
        AtomicLong offset = new AtomicLong();
        content.writeTo(
            bytes ->
                LocalTarget.write(
                    channel, offset.getAndAdd(bytes.size()), bytes.asReadOnlyByteBuffer()));
        if (modifiedMillis != 0) {
          Files.setLastModifiedTime(temporary, FileTime.fromMillis(modifiedMillis));
        }
        channel.force(true);
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
      } catch (UncheckedIOException e) {
        throw e.getCause();
      } finally {
        Files.deleteIfExists(temporary);
      }
    } catch (IOException e) {
      throw LocalTarget.failure(file, e);
    }
    return true;
  }

  /** Makes all files durable. */
  void finish() {
    if (unsynced != null) {
      sync(unsynced);
    }
  }

  private static void sync(Path directory) {
    try (FileChannel channel = FileChannel.open(directory)) {
      channel.force(true);
    } catch (IOException e) {
      throw LocalTarget.failure(directory, e);
    }
  }

  private static String shown(Path path) {
    return LostData.printable(path.toString());
  }
}
