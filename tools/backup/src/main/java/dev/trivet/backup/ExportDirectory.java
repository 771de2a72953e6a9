package dev.trivet.backup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.PendingFiles;
import dev.trivet.localio.RawPaths;
import dev.trivet.tree.DirectoryWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;

/**
 * A local directory that blobs or keys are written to. Files and directories are private to their
 * owner, and a file appears only once it is complete. Symbolic links below the directory are never
 * followed, with the same limit as in {@link DirectoryWriter}.
 */
final class ExportDirectory implements AutoCloseable {
  /** Writes a file's bytes in order. */
  interface Content {
    void writeTo(OutputStream out) throws IOException;
  }

  private final Path root;
  private final PathRestore.Existing existing;
  private final PendingFiles files = new PendingFiles();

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
      at = RawPaths.child(at, path.get(depth - 1));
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
      directory = RawPaths.child(directory, name);
    }
    try {
      files.createDirectories(directory, PendingFiles.permissions(0700));
    } catch (IOException e) {
      throw PathRestore.failure(e);
    }
    return directory;
  }

  /**
   * Returns false if it has kept a file that exists.
   *
   * @param modifiedMillis 0 for now
   */
  boolean write(List<ByteString> path, long modifiedMillis, Content content) {
    boolean exists = check(path, /* isDirectory= */ false);
    if (exists && existing == PathRestore.Existing.KEEP) {
      return false;
    }
    Path directory = makeDirectory(path.subList(0, path.size() - 1));
    try {
      files.putFile(
          RawPaths.child(directory, path.getLast()),
          // A file that appears before this one gets its name is not overwritten.
          /* replaces= */ exists,
          /* isPrivate= */ true,
          out -> content.writeTo(Channels.newOutputStream(out)),
          part -> {
            if (modifiedMillis != 0) {
              Files.setLastModifiedTime(part, FileTime.fromMillis(modifiedMillis));
            }
          });
    } catch (IOException e) {
      throw PathRestore.failure(e);
    }
    return true;
  }

  /** Makes all files durable. */
  void finish() {
    try {
      files.commit();
    } catch (IOException e) {
      throw PathRestore.failure(e);
    }
  }

  @Override
  public void close() {
    try {
      files.close();
    } catch (IOException e) {
      throw PathRestore.failure(e);
    }
  }

  private static String shown(Path path) {
    return LostData.printable(path.toString());
  }
}
