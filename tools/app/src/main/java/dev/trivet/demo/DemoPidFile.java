package dev.trivet.demo;

import dev.trivet.common.PrivateDirectory;
import dev.trivet.errors.ErrorCode;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Records a demo's processes in a file in its directory, one line "ROLE PID START" each. START is
 * the kernel's start time, so that a later process with the same pid is left alone. Wall-clock time
 * would not work: a running process's start time moves when the clock is set. The file also marks
 * the directory as a demo's; no other directory is ever deleted.
 */
final class DemoPidFile {
  /** Processes are stopped in this order, because a mount needs the nodes for a clean shutdown. */
  enum Role {
    MOUNT,
    NODE
  }

  private static final long END_SECONDS = 15;
  private static final int START_FIELD = 22;

  private final Path directory;
  private final Path file;

  DemoPidFile(Path directory) {
    this.directory = directory;
    this.file = directory.resolve("demo-processes");
  }

  Path directory() {
    return directory;
  }

  /**
   * Creates the directory, deleting what a finished demo left there.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if a demo is running, or if the
   *     directory is not a demo's
   */
  void begin() throws IOException {
    List<Long> running = new ArrayList<>();
    for (Role role : Role.values()) {
      running(role).forEach(process -> running.add(process.pid()));
    }
    if (!running.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a demo is already running as processes "
              + running
              + "; stop it with 'trivet demo --clean'");
    }
    delete();
    PrivateDirectory.create(directory);
    Files.createFile(file);
  }

  /** Adds a process that runs. */
  void remember(Role role, long pid) throws IOException {
    Files.writeString(
        file, role + " " + pid + " " + startTicks(pid) + "\n", StandardOpenOption.APPEND);
  }

  /** Those of the remembered processes that still run. */
  private List<ProcessHandle> running(Role role) throws IOException {
    List<ProcessHandle> running = new ArrayList<>();
    if (Files.exists(file)) {
      for (String line : Files.readAllLines(file)) {
        List<String> words = List.of(line.split(" ", 3));
        if (!words.getFirst().equals(role.name())) {
          continue;
        }
        long pid = Long.parseLong(words.get(1));
        if (words.getLast().equals(startTicks(pid))) {
          ProcessHandle.of(pid).ifPresent(running::add);
        }
      }
    }
    return running;
  }

  /**
   * Stops the processes, with SIGTERM first, and detaches leftover mounts.
   *
   * @return how many processes there were
   */
  int end() throws IOException, InterruptedException {
    int count = 0;
    for (Role role : Role.values()) {
      List<ProcessHandle> running = running(role);
      end(running);
      count += running.size();
    }
    for (Path left : Mounts.below(directory)) {
      int errno = Mounts.detach(left);
      if (errno != 0) {
        throw ErrorCode.LOCAL_IO.exception("cannot detach " + left + ": errno " + errno);
      }
    }
    return count;
  }

  private static void end(List<ProcessHandle> running) throws InterruptedException {
    running.forEach(ProcessHandle::destroy);
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(END_SECONDS);
    for (ProcessHandle process : running) {
      try {
        process.onExit().get(Math.max(0, end - System.nanoTime()), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        process.destroyForcibly();
      } catch (ExecutionException e) {
        throw ErrorCode.INTERNAL.exception("cannot wait for process " + process.pid(), e);
      }
    }
  }

  /** Deletes the directory if it exists. */
  void delete() throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    if (!Files.exists(file)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          directory + " is not a demo directory: " + file.getFileName() + " is missing");
    }
    if (!Mounts.below(directory).isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a volume is still mounted at " + Mounts.below(directory));
    }
    // The marker file is deleted after all others, so a half-deleted directory is still recognized.
    for (Path path : Directories.deepestFirst(directory)) {
      if (!path.equals(file) && !path.equals(directory)) {
        Files.deleteIfExists(path);
      }
    }
    Files.deleteIfExists(file);
    Files.deleteIfExists(directory);
  }

  /** A process's start time in ticks since boot (proc(5)); empty if it is gone. */
  private static String startTicks(long pid) {
    try {
      String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
      // The second field is the program's name in parentheses, and may contain any character.
      List<String> fromThird = List.of(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1));
      return fromThird.get(START_FIELD - 3);
    } catch (IOException _) {
      return "";
    }
  }
}
