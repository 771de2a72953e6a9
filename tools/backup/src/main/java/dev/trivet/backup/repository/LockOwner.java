package dev.trivet.backup.repository;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/**
 * Identifies the process that holds a lock, so that a later command on the same machine need not
 * wait for the lock of a killed one to expire.
 */
final class LockOwner {
  /** In /proc/PID/stat, counted from the field after the program's name. */
  private static final int START_TIME_FIELD = 19;

  private LockOwner() {}

  /** Three lines: what this process can see in /proc, its id, and its start time. */
  static String ofThisProcess() {
    try {
      String pid = Files.readSymbolicLink(Path.of("/proc/self")).toString();
      return scope() + "\n" + pid + "\n" + startTime(pid) + "\n";
    } catch (IOException _) {
      // Without /proc, locks only expire.
      return "unknown\n";
    }
  }

  /** False if the owner is running, or if this process cannot tell. */
  static boolean hasExited(String owner) {
    List<String> lines = owner.lines().toList();
    try {
      return lines.size() == 3
          && lines.get(0).equals(scope())
          && lines.get(1).matches("[0-9]+")
          && !lines.get(2).equals(startTime(lines.get(1)));
    } catch (IOException _) {
      return false;
    }
  }

  /** The user is part of it, because /proc may hide the processes of others. */
  private static String scope() throws IOException {
    return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip()
        + " "
        + Files.readSymbolicLink(Path.of("/proc/self/ns/pid"))
        + " "
        + Files.getAttribute(Path.of("/proc"), "unix:dev")
        + " "
        + Files.getAttribute(Path.of("/proc/self"), "unix:uid");
  }

  /** Empty if there is no such process. */
  private static String startTime(String pid) throws IOException {
    try {
      String stat = Files.readString(Path.of("/proc", pid, "stat"), StandardCharsets.ISO_8859_1);
      return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[START_TIME_FIELD];
    } catch (NoSuchFileException _) {
      return "";
    }
  }
}
