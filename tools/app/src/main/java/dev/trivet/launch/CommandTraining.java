package dev.trivet.launch;

import dev.trivet.cli.Cli;
import dev.trivet.jvm.NativeCrypto;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;

/**
 * Loads the classes that the usual commands need, for their class archive. The AOT caches suit them
 * badly, because a JVM loads all classes of such a cache before it runs. Arguments: {@code ENDPOINT
 * TLS_ENDPOINT CA_FILE DIRECTORY}, where the directory is for its files.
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
          "bucket ls");

  /** These take longer, and run only without TLS. */
  private static final List<String> TRANSFERS =
      List.of(
          "volume files cp -r DIR/tree training:/",
          "volume files ls -r training:/",
          "volume files cp -r training:/tree DIR/copied",
          "volume export training DIR/archive.tar.zst",
          "volume import imported DIR/archive.tar.zst",
          "volume files rm -r imported:/tree",
          "blob sync --create-bucket --part-size 5m DIR/tree trivet:training/",
          "blob sync DIR/tree trivet:training/",
          "blob sync trivet:training/ DIR/downloaded",
          "blob cp DIR/tree/0 trivet:training/",
          "blob cp trivet:training/0 DIR/blob",
          "blob ls training",
          "backup create --stacks-from none --keep-last 1 REPOSITORY",
          "backup verify REPOSITORY",
          "backup restore --volume training --to DIR/restored REPOSITORY",
          "backup restore --volume training --as restored REPOSITORY",
          "blob rm -r training");

  private static final String REPOSITORY = "--repo DIR/repository --repo-key-file DIR/key";

  /** Enough for the syncs of a copy to be batched. */
  private static final int FILES = 20;

  /** Enough for an upload in parts. */
  private static final int LARGE_BYTES = 6 << 20;

  /** Their help builds their options, and contacts no Docker daemon. */
  private static final List<String> GROUPS = List.of("swarm status", "lease");

  private CommandTraining() {}

  public static void main(String[] arguments) throws IOException {
    Main.traceNoBuffers();
    Main.skipOptionalLookups();
    MemoryGuard.install(Main.commandLineFor("version"), arguments);
    run("version");
    GROUPS.forEach(group -> run((group + " --help").split(" ", -1)));
    Path directory = Path.of(arguments[3]);
    createFiles(directory);
    runAll(COMMANDS, directory, "--endpoints=" + arguments[0]);
    runAll(
        COMMANDS,
        directory,
        "--endpoints=" + arguments[1],
        "--cacert=" + arguments[2],
        "--user=training:training");
    NativeCrypto.install();
    runAll(TRANSFERS, directory, "--endpoints=" + arguments[0]);
    System.exit(0);
  }

  private static void createFiles(Path directory) throws IOException {
    Path tree = Files.createDirectories(directory.resolve("tree"));
    for (int file = 0; file < FILES; file++) {
      Files.writeString(tree.resolve(Integer.toString(file)), "text ".repeat(100 * file));
    }
    Files.write(tree.resolve("large"), new byte[LARGE_BYTES]);
    Files.writeString(directory.resolve("key"), "the key of the training run");
  }

  private static void runAll(List<String> commands, Path directory, String... connection) {
    for (String command : commands) {
      Stream<String> words =
          Stream.of((command.replace("REPOSITORY", REPOSITORY) + " --timeout=60").split(" ", -1))
              .map(word -> word.replace("DIR", directory.toString()));
      run(Stream.concat(words, Stream.of(connection)).toArray(String[]::new));
    }
  }

  /** A command that fails has loaded its classes too. */
  private static void run(String... words) {
    CommandLine commands = Main.commandLineFor(words).setOut(new PrintWriter(Writer.nullWriter()));
    var _ = Cli.execute(commands, words);
  }
}
