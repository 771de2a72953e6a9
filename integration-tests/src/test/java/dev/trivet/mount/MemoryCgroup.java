package dev.trivet.mount;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A new cgroup with a memory limit and no swap, like a container's. Needs root. */
final class MemoryCgroup implements AutoCloseable {
  private static final String ROOT = "/sys/fs/cgroup";
  private static final String CONTROLLER = ":memory:";

  private final Path directory;

  MemoryCgroup(long limitBytes) throws IOException {
    String own =
        Files.readAllLines(Path.of("/proc/self/cgroup")).stream()
            .filter(line -> line.contains(CONTROLLER))
            .map(line -> line.substring(line.indexOf(CONTROLLER) + CONTROLLER.length()))
            .findFirst()
            .orElse("");
    boolean isVersion2 = own.isEmpty();
    // In version 2, a cgroup that has processes cannot limit the memory of its children.
    Path parent = isVersion2 ? Path.of(ROOT) : Path.of(ROOT, "memory", own);
    directory = Files.createTempDirectory(parent, "trivet-test-");
    Path limit = directory.resolve(isVersion2 ? "memory.max" : "memory.limit_in_bytes");
    Files.writeString(limit, Long.toString(limitBytes));
    Path swap = directory.resolve(isVersion2 ? "memory.swap.max" : "memory.swappiness");
    if (Files.exists(swap)) {
      Files.writeString(swap, "0");
    }
  }

  /** The words to put before a command so that it runs in this cgroup. */
  List<String> commandPrefix() {
    return List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", directory + "/cgroup.procs");
  }

  /** Waits until its processes have ended. */
  @Override
  public void close() {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> Files.deleteIfExists(directory));
  }
}
