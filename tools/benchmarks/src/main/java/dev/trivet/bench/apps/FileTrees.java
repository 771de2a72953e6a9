package dev.trivet.bench.apps;

import dev.trivet.bench.Programs;
import dev.trivet.bench.Stopwatch;
import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;

/** Installs files. They get a time in the past, because PHP does not cache a script that is new. */
final class FileTrees {
  private static final int THREADS = 8;

  private FileTrees() {}

  /**
   * Copies a tree, with the targets of its symbolic links.
   *
   * @param excluded matches the relative paths of the files and directories to leave out
   */
  static void copy(Path from, Path to, Pattern excluded) throws IOException, InterruptedException {
    List<Callable<Path>> copies = new ArrayList<>();
    Files.walkFileTree(
        from,
        Set.of(FileVisitOption.FOLLOW_LINKS),
        Integer.MAX_VALUE,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
              throws IOException {
            if (isExcluded(directory)) {
              return FileVisitResult.SKIP_SUBTREE;
            }
            Files.createDirectories(to.resolve(from.relativize(directory)));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (attributes.isRegularFile() && !isExcluded(file)) {
              copies.add(() -> write(to.resolve(from.relativize(file)), Files.readAllBytes(file)));
            }
            return FileVisitResult.CONTINUE;
          }

          private boolean isExcluded(Path path) {
            return excluded.matcher(from.relativize(path).toString()).matches();
          }
        });
    runAll(copies);
  }

  static Path write(Path file, byte[] content) throws IOException {
    Files.write(file, content);
    return Files.setLastModifiedTime(file, FileTime.from(Instant.now().minus(Duration.ofDays(1))));
  }

  /** Writes out the file system of this path. */
  static void sync(Path path) throws IOException, InterruptedException {
    Programs.run("sync", "--file-system", path);
  }

  /** Runs steps of an installation on several threads, to hide a slow file system's latency. */
  static <T> void runAll(List<Callable<T>> steps) throws IOException, InterruptedException {
    var _ = Stopwatch.runAll(steps, THREADS);
  }
}
