package dev.trivet.upgrade;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * A build of Trivet that can run a node.
 *
 * @param java the JVM command line, up to the main class
 */
public record Version(List<String> java) {
  private static final String QUICK_START = "-XX:TieredStopAtLevel=1";
  private static final long BUILD_MINUTES = 15;

  /** The version under test. */
  static Version current() {
    return new Version(LocalCluster.java(List.of(QUICK_START)));
  }

  /**
   * A released version, built in {@code directory} from the Git history unless the system property
   * {@code trivet.release.libraries.COMMIT} names the {@code lib} directory of an existing build.
   * Its libraries are kept in {@code target/releases} for later tests.
   */
  public static Version released(Release release, Path directory)
      throws IOException, InterruptedException {
    Path libraries = releasedLibraries(release, directory);
    return new Version(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Xmx256m",
            QUICK_START,
            // Otherwise each login to a fixture would take seconds.
            "-Dtrivet.password-iterations=2000",
            "-cp",
            libraries + "/*"));
  }

  /** The {@code lib} directory of a {@linkplain #released released version}. */
  static Path releasedLibraries(Release release, Path directory)
      throws IOException, InterruptedException {
    String prebuilt = System.getProperty("trivet.release.libraries." + release.commit, "");
    if (!prebuilt.isEmpty()) {
      return Path.of(prebuilt);
    }
    Path releases = Files.createDirectories(Path.of("target", "releases").toAbsolutePath());
    Path libraries = releases.resolve(release.commit);
    // Another test JVM may need the same release.
    try (FileChannel lock =
            FileChannel.open(releases.resolve(release.commit + ".lock"), CREATE, WRITE);
        FileLock _ = lock.lock()) {
      if (!Files.isDirectory(libraries)) {
        Path built = build(release, directory);
        Path partial = Files.createTempDirectory(releases, "partial");
        run(built, directory.resolve("copy.log"), "cp", "-R", ".", partial.toString());
        Files.move(partial, libraries);
      }
    }
    return libraries;
  }

  /** The command line, up to the subcommand. */
  public List<String> command() {
    List<String> command = new ArrayList<>(java);
    command.add(LocalCluster.MAIN);
    return command;
  }

  /**
   * Starts a node; it may not be ready yet.
   *
   * @param members the addresses of all initial members, by name
   */
  void start(NodeProcess node, Map<String, NodeProcess.Addresses> members, String... options)
      throws IOException {
    NodeProcess.Addresses own = Objects.requireNonNull(members.get(node.name()));
    List<String> initial = new ArrayList<>();
    members.forEach((name, at) ->
        initial.add("%s=%s/%s/%s".formatted(name, at.raft(), at.peer(), at.client())));
    List<String> command = command();
    command.addAll(List.of("serve", "--name", node.name()));
    command.addAll(List.of("--data", node.directory().toString(), "--client", own.client()));
    command.addAll(List.of("--raft", own.raft(), "--peer", own.peer()));
    command.addAll(List.of("--initial", String.join(",", initial)));
    command.addAll(List.of(options));
    node.start(command);
  }

  /** Runs a command of this version, which must succeed. */
  void run(Path directory, List<String> arguments) throws IOException, InterruptedException {
    List<String> command = command();
    command.addAll(arguments);
    run(directory, directory.resolve("command.log"), command.toArray(String[]::new));
  }

  /** Unpacks a part of a release's sources from the Git history, and returns their root. */
  static Path sources(Release release, Path directory, String part)
      throws IOException, InterruptedException {
    Path sources = Files.createTempDirectory(directory, "sources");
    Path log = directory.resolve("sources.log");
    String archive = directory.resolve("sources.tar").toAbsolutePath().toString();
    String git = ForeignProgram.GIT.require().toString();
    // Tests run in the module's directory; from there Git would archive only that module.
    run(Path.of(".."), log, git, "archive", "--output", archive, release.commit, part);
    run(sources, log, "tar", "-xf", archive);
    return sources;
  }

  private static Path build(Release release, Path directory)
      throws IOException, InterruptedException {
    Path sources = sources(release, directory, ".");
    Path log = directory.resolve("build.log");
    String withoutChecks = release == Release.V0_1 ? "-DskipTests" : "-Punchecked";
    run(sources, log, "mvn", "-B", "-q", "-pl", "deploy", "-am", "package", withoutChecks);
    return sources.resolve("deploy/target/trivet/lib");
  }

  private static void run(Path directory, Path log, String... command)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      if (!process.waitFor(BUILD_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
        throw new IOException(
            "%s failed or timed out:%n%s"
                .formatted(String.join(" ", command), Files.readString(log)));
      }
    } finally {
      process.destroyForcibly();
    }
  }
}
