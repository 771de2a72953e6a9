package dev.trivet.chaos.workload.stress;

import dev.trivet.chaos.workload.stress.Status.Field;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The processes of one role of the stress program, across restarts. Thread-safe. */
final class RoleProcesses implements AutoCloseable {
  static final List<String> ROLES =
      List.of("data", "pages", "append", "tail", "locks", "publish", "trees", "names");

  private static final int EXIT_MOUNT_ENDED = 3;
  private static final int MAX_LINES = 3;

  private final Setup setup;
  private final String role;
  private final Path directory;
  private final Status status;
  private @Nullable Process process;
  private boolean isFinished;

  /**
   * What the teams of a volume have in common.
   *
   * @param program the command up to its arguments
   * @param mounts the directories through which the volume is used
   */
  record Setup(List<String> program, long seed, VolumeKind kind, List<Path> mounts) {}

  /**
   * @param directory on a local disk, for the model and the output
   */
  RoleProcesses(Setup setup, String role, Path directory) throws IOException {
    this.setup = setup;
    this.role = role;
    this.directory = Files.createDirectories(directory);
    this.status = new Status(directory.resolve("status"));
  }

  String role() {
    return role;
  }

  Status status() {
    return status;
  }

  /** The role "tail" puts its whole load on one mount, and goes on while another is away. */
  private List<Path> mounts() {
    return role.equals("tail") ? setup.mounts().subList(0, 1) : setup.mounts();
  }

  /**
   * Call before a mount is ended. A team that uses it exits, and checks its files when restarted.
   */
  synchronized void expectEndOf(Path mount) {
    if (mounts().contains(mount)) {
      status.set(Field.CRASHES, status.get(Field.CRASHES) + 1);
    }
  }

  /** Makes the team finish its round, verify it and exit. */
  void requestStop() {
    status.set(Field.STOP, 1);
  }

  /**
   * Starts the team, or restarts it if it has exited because of an ended mount. All mounts must be
   * in place.
   *
   * @return the violations that the team has exited with since the last call
   */
  synchronized List<String> supervise() throws IOException {
    if (isFinished || isRunning()) {
      return List.of();
    }
    if (process == null || process.exitValue() == EXIT_MOUNT_ENDED) {
      process = start();
      return List.of();
    }
    isFinished = true;
    if (process.exitValue() == 0) {
      return List.of();
    }
    String output =
        Files.readString(output()).lines().limit(MAX_LINES).collect(Collectors.joining(" | "));
    return List.of(role + ": " + (output.isEmpty() ? "exit code " + process.exitValue() : output));
  }

  private Process start() throws IOException {
    List<String> command = new ArrayList<>(setup.program());
    command.addAll(List.of(role, Long.toString(setup.seed() + role.hashCode())));
    command.addAll(List.of(directory.toString(), Long.toString(status.get(Field.CRASHES))));
    command.add(setup.kind().argument);
    mounts().forEach(mount -> command.add(mount.toString()));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(output().toFile())
        .start();
  }

  private Path output() {
    return directory.resolve("output");
  }

  synchronized boolean isRunning() {
    return process != null && process.isAlive();
  }

  synchronized boolean isFinished() {
    return isFinished;
  }

  /** Kills the first process, and with it the others. */
  @Override
  public synchronized void close() {
    isFinished = true;
    if (process != null) {
      try {
        var _ = process.destroyForcibly().waitFor(Duration.ofSeconds(10));
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
