package dev.trivet.bench.mount;

import dev.trivet.bench.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** A temporary cgroup that limits its processes' memory, including their page cache. */
final class MemoryLimit implements AutoCloseable {
  private static final String ROOT = "/sys/fs/cgroup";
  private static final String CONTROLLER = ":memory:";
  private static final Duration EXIT_POLL = Duration.ofMillis(100);
  private static final int EXIT_POLLS = 300;

  private final Path directory;

  private MemoryLimit(Path directory) {
    this.directory = directory;
  }

  /** Throws {@link Programs.MissingException} if this process cannot create such a cgroup. */
  static MemoryLimit of(long bytes) throws IOException {
    Optional<Path> version1 =
        Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
            .filter(line -> line.contains(CONTROLLER))
            .map(line ->
                Path.of(
                    ROOT, "memory", line.substring(line.indexOf(CONTROLLER) + CONTROLLER.length())))
            .findFirst();
    // In version 2, a cgroup that has processes cannot limit the memory of its children.
    Path parent = version1.orElse(Path.of(ROOT));
    if (!Files.isWritable(parent)) {
      throw new Programs.MissingException("needs root, to create a cgroup in " + parent);
    }
    Path directory = Files.createTempDirectory(parent, "trivet-bench-");
    try {
      Path limit = directory.resolve(version1.isPresent() ? "memory.limit_in_bytes" : "memory.max");
      if (!Files.exists(limit)) {
        throw new Programs.MissingException("the memory controller is not enabled in " + parent);
      }
      Files.writeString(limit, Long.toString(bytes));
      return new MemoryLimit(directory);
    } catch (IOException e) {
      Files.delete(directory);
      throw e;
    }
  }

  /** The words that run a command under this limit. */
  List<Object> commandPrefix() throws IOException {
    return List.of(
        Programs.find("sh"),
        "-c",
        "echo $$ >\"$0\" && exec \"$@\"",
        directory.resolve("cgroup.procs"));
  }

  /** Waits for processes that are still exiting. */
  @Override
  public void close() throws IOException {
    for (int poll = 1; ; poll++) {
      try {
        Files.delete(directory);
        return;
      } catch (IOException e) {
        if (poll == EXIT_POLLS) {
          throw e;
        }
        LockSupport.parkNanos(EXIT_POLL.toNanos());
      }
    }
  }
}
