package dev.trivet.launch;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;

/**
 * Lowers the priority of the JVM's optimizing compiler in favour of requests. In a node's first
 * minute the compiler takes two thirds of its CPU time, and with few cores every woken thread waits
 * for it.
 *
 * <p>The JVM's own flags for this also lower the quick compiler, raise other threads, and print a
 * warning unless run as root. Compiler threads that are added later, on machines with many cores,
 * inherit the priority of the compiler thread that starts them.
 *
 * <p>Source: setpriority(2), which on Linux applies to one thread; proc_pid_stat(5).
 */
final class CompilerPriority {
  /**
   * Gives a sixth of a normal thread's share. A node that is never idle still warms up as quickly.
   */
  private static final int NICER_BY = 8;

  private static final int PRIO_PROCESS = 0;

  /** The index among the fields after the thread's name. */
  private static final int NICE_FIELD = 16;

  private CompilerPriority() {}

  /** Best effort: the node still runs if the system does not allow it. */
  static void lower() {
    lower("C2 Compiler");
  }

  /** Lowers the priority of this process's threads whose names have this prefix. */
  static void lower(String name) {
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path thread : threads) {
        maybeLower(thread, name);
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(CompilerPriority.class).debug("threads are not listed", e);
    }
  }

  private static void maybeLower(Path thread, String name) {
    try {
      String state = Files.readString(thread.resolve("stat"), ISO_8859_1);
      if (state.startsWith(name, state.indexOf('(') + 1)) {
        int id = Integer.parseInt(state.substring(0, state.indexOf(' ')));
        Libc.require(
            Libc.call("setpriority", PRIO_PROCESS, id, niceIn(state) + NICER_BY), "setpriority");
      }
    } catch (IOException e) {
      // It may have ended meanwhile.
      LoggerFactory.getLogger(CompilerPriority.class).debug("{} keeps its priority", thread, e);
    }
  }

  /** Parses the nice value, -20 to 19, from a thread's stat line. */
  static int niceIn(String state) {
    return Integer.parseInt(state.substring(state.lastIndexOf(')') + 2).split(" ", -1)[NICE_FIELD]);
  }
}
