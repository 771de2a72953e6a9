package dev.trivet.bench;

import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A temporary directory that a database's user may enter. */
public record Workspace(Path path) implements AutoCloseable {
  public static Workspace in(Path parent) throws IOException {
    Path path = Files.createTempDirectory(parent.toAbsolutePath(), "trivet-bench-");
    Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
    return new Workspace(path);
  }

  /**
   * This directory as each of these mounts shows it. It must be in the first.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if one does not show it
   */
  public List<Path> through(List<Path> mounts) throws IOException {
    List<Path> views = new ArrayList<>();
    for (Path mount : mounts) {
      views.add(mount.toRealPath().resolve(path.getFileName()));
      if (!Files.isDirectory(views.getLast())) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "%s does not show the files of %s; name mounts of one file system"
                .formatted(mount, mounts.getFirst()));
      }
    }
    return views;
  }

  @Override
  public void close() throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        // A database that is still exiting may remove some itself.
        Files.deleteIfExists(file);
      }
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }
}
