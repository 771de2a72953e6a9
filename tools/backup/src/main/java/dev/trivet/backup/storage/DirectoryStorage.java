package dev.trivet.backup.storage;

import static java.util.Objects.requireNonNull;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.FileErrors;
import dev.trivet.localio.PendingFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Files in a local or network directory. New files and directories are private to their owner. */
public final class DirectoryStorage implements Storage {
  /** Ends the name of a file that is being written, or whose writer was killed. */
  public static final String TEMPORARY = ".tmp";

  private static final int STEP_BYTES = 1 << 20;

  private final Path root;

  public DirectoryStorage(Path root) {
    this.root = root.toAbsolutePath();
  }

  @Override
  public void put(String name, byte[] content) {
    Path file = root.resolve(name);
    Path directory = requireNonNull(file.getParent());
    try {
      Files.createDirectories(directory, PendingFiles.permissions(0700));
      Path draft = Files.createTempFile(directory, file.getFileName() + ".", TEMPORARY);
      try {
        write(draft, content);
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(draft);
      }
    } catch (IOException e) {
      throw failure("write", file, e);
    }
  }

  private static void write(Path file, byte[] content) throws IOException {
    try (FileChannel out = FileChannel.open(file, StandardOpenOption.WRITE)) {
      for (int at = 0; at < content.length; ) {
        at += out.write(ByteBuffer.wrap(content, at, Math.min(STEP_BYTES, content.length - at)));
      }
      out.force(true);
    }
  }

  @Override
  public byte @Nullable [] get(String name) {
    return get(name, 0, MAX_FILE_BYTES);
  }

  @Override
  public byte @Nullable [] get(String name, int offset, int length) {
    Path file = root.resolve(name);
    try (FileChannel in = FileChannel.open(file)) {
      byte[] content = new byte[Math.clamp(in.size() - offset, 0, length)];
      for (int at = 0; at < content.length; ) {
        int count =
            in.read(
                ByteBuffer.wrap(content, at, Math.min(STEP_BYTES, content.length - at)),
                (long) offset + at);
        if (count < 0) {
          return Arrays.copyOf(content, at);
        }
        at += count;
      }
      return content;
    } catch (NoSuchFileException _) {
      return null;
    } catch (IOException e) {
      throw failure("read", file, e);
    }
  }

  @Override
  public void delete(String name) {
    try {
      Files.deleteIfExists(root.resolve(name));
    } catch (IOException e) {
      throw failure("delete", root.resolve(name), e);
    }
  }

  @Override
  public void list(String directory, Consumer<Entry> visitor) {
    Path start = root.resolve(directory);
    try {
      // A repository's directories may be links to other disks.
      Files.walkFileTree(
          start,
          Set.of(FileVisitOption.FOLLOW_LINKS),
          2,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
              long modified = attributes.lastModifiedTime().toMillis();
              visitor.accept(
                  new Entry(root.relativize(file).toString(), attributes.size(), modified));
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
              if (e instanceof NoSuchFileException) {
                return FileVisitResult.CONTINUE;
              }
              throw e;
            }
          });
    } catch (IOException e) {
      throw failure("list", start, e);
    }
  }

  /** Files are synced as they are written, so only directories remain. */
  @Override
  public void sync() {
    try {
      sync(root);
      for (String name : DIRECTORIES) {
        Path directory = root.resolve(name);
        if (Files.isDirectory(directory)) {
          try (DirectoryStream<Path> shards =
              Files.newDirectoryStream(directory, Files::isDirectory)) {
            for (Path shard : shards) {
              sync(shard);
            }
          }
          sync(directory);
        }
      }
      Path parent = root.getParent();
      if (parent != null && Files.isReadable(parent)) {
        sync(parent);
      }
    } catch (IOException e) {
      throw failure("sync", root, e);
    }
  }

  @Override
  public void sync(String name) {
    try {
      for (Path at = root.resolve(name).getParent();
          at != null && at.startsWith(root);
          at = at.getParent()) {
        sync(at);
      }
    } catch (IOException e) {
      throw failure("sync", root.resolve(name), e);
    }
  }

  private static void sync(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  @Override
  public String location() {
    return root.toString();
  }

  @Override
  public boolean isTemporary() {
    try {
      return Set.of("tmpfs", "ramfs", "overlay").contains(Files.getFileStore(root).type());
    } catch (IOException _) {
      return false;
    }
  }

  @Override
  public void close() {}

  private static TrivetException failure(String verb, Path path, IOException cause) {
    return ErrorCode.REPOSITORY_UNUSABLE.exception(
        "cannot " + verb + " " + path + ": " + FileErrors.reason(cause), cause);
  }
}
