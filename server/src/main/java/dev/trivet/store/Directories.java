package dev.trivet.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Deletes, links and syncs directory trees, and replaces files atomically. */
public final class Directories {
  private Directories() {}

  /** Deletes a directory recursively. Does nothing if it does not exist. */
  public static void deleteTree(Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    for (Path path : deepestFirst(directory)) {
      Files.deleteIfExists(path);
    }
  }

  /** Lists a directory tree, with each directory after its contents. */
  public static List<Path> deepestFirst(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      return paths.sorted(Comparator.reverseOrder()).toList();
    }
  }

  /** Copies a directory with hard links, or by copying files where links are not possible. */
  public static void linkTree(Path source, Path target) throws IOException {
    List<Path> paths;
    try (Stream<Path> walk = Files.walk(source)) {
      paths = walk.sorted().toList();
    }
    for (Path path : paths) {
      Path copy = target.resolve(source.relativize(path).toString());
      if (Files.isDirectory(path)) {
        Files.createDirectories(copy);
      } else {
        linkOrCopy(path, copy);
      }
    }
    sync(target);
  }

  /**
   * Creates or replaces a file atomically: a reader finds either the old content or the new. The
   * new content survives a power cut once the directory is synced.
   *
   * @param draft a temporary file in the same directory, which is overwritten
   */
  public static void replaceFile(Path file, Path draft, ByteBuffer content) throws IOException {
    try (FileChannel channel =
        FileChannel.open(
            draft,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      while (content.hasRemaining()) {
        channel.write(content);
      }
      channel.force(true);
    }
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
  }

  /** fsync of a directory: its entries survive a power cut afterwards. */
  public static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** fsync of all files and directories of a tree. */
  public static void syncTree(Path directory) throws IOException {
    for (Path path : deepestFirst(directory)) {
      sync(path);
    }
  }

  private static void linkOrCopy(Path source, Path target) throws IOException {
    // Only table and blob files are immutable. The others are modified, so a link would change both
    // directories.
    String name = String.valueOf(source.getFileName());
    if (name.endsWith(".sst") || name.endsWith(".blob")) {
      try {
        Files.createLink(target, source);
        return;
      } catch (UnsupportedOperationException | java.nio.file.FileSystemException e) {
        // Another file system: copy.
      }
    }
    Files.copy(source, target);
    try (FileChannel channel = FileChannel.open(target, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }
}
