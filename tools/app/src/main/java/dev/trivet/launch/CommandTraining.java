package dev.trivet.launch;

import dev.trivet.cli.Cli;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/**
 * Loads the classes that the usual short commands need, for their class archive. The AOT caches
 * suit them badly, because a JVM loads all classes of such a cache before it runs. Arguments:
 * {@code ENDPOINT TLS_ENDPOINT CA_FILE}.
 */
final class CommandTraining {
  /** Each runs once without TLS, and once with TLS and a login. */
  private static final List<String> COMMANDS =
      List.of(
          "put training value",
          "get training",
          "get training --prefix --output json",
          "del training",
          "get training",
          "cluster status",
          "volume create training",
          "volume ls",
          "volume files ls training:/",
          "bucket ls",
          "blob ls");

  /** Their help builds their options, and contacts no Docker daemon. */
  private static final List<String> GROUPS = List.of("swarm status", "volume files", "lease");

  private CommandTraining() {}

  public static void main(String[] arguments) {
    Main.traceNoBuffers();
    Main.skipOptionalLookups();
    MemoryGuard.install(Main.commandLineFor("version"), arguments);
    run("version");
    GROUPS.forEach(group -> run(group, "--help"));
    for (String command : COMMANDS) {
      run(command, "--timeout=60", "--endpoints=" + arguments[0]);
      run(
          command,
          "--timeout=60",
          "--endpoints=" + arguments[1],
          "--cacert=" + arguments[2],
          "--user=training:training");
    }
    System.exit(0);
  }

  /** A command that fails has loaded its classes too. */
  private static void run(String command, String... options) {
    String[] words =
        Stream.concat(Stream.of(command.split(" ", -1)), Stream.of(options)).toArray(String[]::new);
    CommandLine commands = Main.commandLineFor(words).setOut(new PrintWriter(Writer.nullWriter()));
    var _ = Cli.execute(commands, words);
  }
}
