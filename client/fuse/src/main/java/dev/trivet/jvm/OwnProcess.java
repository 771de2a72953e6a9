package dev.trivet.jvm;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Reads and replaces the command of this process. Each character of an argument stands for one
 * byte, so that arguments in any encoding stay as they are.
 *
 * <p>Source: proc_pid_cmdline(5), execv(3).
 */
final class OwnProcess {
  private OwnProcess() {}

  static List<String> commandLine() throws IOException {
    String text = Files.readString(Path.of("/proc/self/cmdline"), ISO_8859_1);
    // Each argument ends with a zero byte.
    return List.of(text.substring(0, text.length() - 1).split("\0", -1));
  }

  /**
   * Runs the same program with other arguments. The process keeps its id and its standard streams,
   * so its parent notices nothing.
   *
   * @throws IOException always, if it returns
   */
  static void replace(List<String> command) throws IOException {
    Path program = Path.of("/proc/self/exe").toRealPath();
    try (Arena arena = Arena.ofConfined()) {
      // The last element stays null.
      MemorySegment arguments = arena.allocate(ADDRESS, command.size() + 1L);
      for (int i = 0; i < command.size(); i++) {
        arguments.setAtIndex(ADDRESS, i, arena.allocateFrom(command.get(i), ISO_8859_1));
      }
      int result =
          Libc.call("execv", arena.allocateFrom(program.toString()).address(), arguments.address());
      throw new IOException("execv failed for " + program + ": errno " + -result);
    }
  }
}
