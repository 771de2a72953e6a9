package dev.trivet.mount.kernel;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** What {@code /proc} says about the thread that made a request. */
public final class Callers {
  private static final long SIGKILL_BIT = 1L << 8;
  private static final long SIGINT_BIT = 1L << 1;

  /** SIGCHLD, SIGCONT, the four stop signals, SIGURG and SIGWINCH do not end a process. */
  private static final long HARMLESS_BITS = 0x7fL << 16 | 1L << 27;

  // Fields of stat, counted from the one after the command's name.
  private static final int TERMINAL_FIELD = 4;
  private static final int EXIT_CODE_FIELD = 49;

  private static final int EXIT_SIGNAL_BITS = 0x7f;

  /** The numbers of bind, link, mkdir, mknod and symlink, in all their forms. */
  private static final Set<String> CREATING_CALLS =
      System.getProperty("os.arch").equals("aarch64")
          ? Set.of("33", "34", "36", "37", "200")
          : Set.of("49", "83", "86", "88", "133", "258", "259", "265", "266");

  /** A thread that has sent a request goes to sleep as soon as it gets CPU time again. */
  private static final int MAX_SLEEP_WAIT_MILLIS = 5000;

  private Callers() {}

  /**
   * Whether the thread is known to be in a call that creates a name and fails if that exists,
   * except for open. Only a process that may trace the thread can know that. May block.
   */
  public static boolean isCreatingName(int pid) {
    for (int millis = 0; millis < MAX_SLEEP_WAIT_MILLIS; millis++) {
      String call = String.join("", read(pid, "syscall")).split(" ", 2)[0];
      if (!call.equals("running")) {
        return CREATING_CALLS.contains(call);
      }
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(1));
    }
    return false;
  }

  /**
   * Whether the thread will never see the response. The kernel turns every fatal signal into a
   * pending SIGKILL, and ends the other threads of an exiting process in the same way.
   */
  static boolean isEnding(int pid) {
    return (pending(read(pid, "status")) & SIGKILL_BIT) != 0;
  }

  /**
   * Whether a signal ends the thread's process. A normal exit does not count: its closes must
   * complete, because the parent takes the exit for success.
   *
   * <p>A fatal signal stays pending while the process ends, unless it dumps core. The exit code
   * shows that case too, but only to a reader that may trace the process.
   */
  static boolean isKilled(int pid) {
    List<String> status = read(pid, "status");
    long handled = mask(status, "SigBlk:") | mask(status, "SigIgn:") | mask(status, "SigCgt:");
    long received = mask(status, "ShdPnd:") | (mask(status, "SigPnd:") & ~SIGKILL_BIT);
    if ((received & ~handled & ~HARMLESS_BITS) != 0) {
      return true;
    }
    // Reading stat would block while the process closes files in execve.
    boolean isExiting = status.stream().noneMatch(line -> line.startsWith("VmSize:"));
    return isExiting && (statField(pid, EXIT_CODE_FIELD) & EXIT_SIGNAL_BITS) != 0;
  }

  /**
   * Whether the thread has a pending SIGINT and a controlling terminal. Servers have none, and they
   * use signals for their own purposes and do not expect file operations to be interrupted.
   */
  static boolean gotControlC(int pid) {
    return (pending(read(pid, "status")) & SIGINT_BIT) != 0 && statField(pid, TERMINAL_FIELD) != 0;
  }

  /** False if the thread is known to use files as another user than 0. */
  static boolean mayBeRoot(int pid) {
    // The last of the line's four ids is the one for file systems.
    return read(pid, "status").stream()
        .filter(line -> line.startsWith("Uid:"))
        .allMatch(line -> line.endsWith("\t0"));
  }

  /** 0 if the thread is gone. */
  private static long statField(int pid, int index) {
    // The command's name may contain anything.
    String stat = String.join("\n", read(pid, "stat"));
    List<String> fields = List.of(stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", -1));
    return fields.size() > index ? Long.parseLong(fields.get(index)) : 0;
  }

  /** Empty if the thread is gone. */
  private static List<String> read(int pid, String file) {
    try {
      return Files.readAllLines(Path.of("/proc/" + pid, file), StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      return List.of();
    }
  }

  private static long pending(List<String> status) {
    return mask(status, "SigPnd:") | mask(status, "ShdPnd:");
  }

  private static long mask(List<String> status, String label) {
    return status.stream()
        .filter(line -> line.startsWith(label))
        .mapToLong(line -> Long.parseUnsignedLong(line.substring(label.length()).strip(), 16))
        .findFirst()
        .orElse(0);
  }
}
