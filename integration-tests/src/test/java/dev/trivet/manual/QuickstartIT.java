package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.common.CheckedJvms;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the shell blocks of docs/quickstart-local.md as they are written, through the launcher. */
@Tag("exclusive")
@Tag("system")
final class QuickstartIT {
  private static final Pattern BLOCK = Pattern.compile("(?s)```sh\\n(.*?)```");
  private static final Pattern EXPORT = Pattern.compile("export TRIVET_ENDPOINTS=\\S+");

  /** The test is root already, and sudo may not be installed. */
  private static final String SUDO = "sudo() { [[ $1 != --* ]] || shift; \"$@\"; }\n";

  /** Leaves only the archive. */
  private static final String PACK =
      "cd ..; tar -czf trivet-1.0.0-linux-amd64.tar.gz --remove-files trivet-1.0.0\n";

  private static final String PAGE = "quickstart-local.md";

  private Path directory;

  @BeforeEach
  void install(@TempDir Path downloads) throws IOException {
    directory = downloads.resolve("trivet-1.0.0");
    TestDistribution.install(directory);
    Files.copy(Path.of("../README.md"), directory.resolve("README.md"));
  }

  @Test
  void everyCommandSucceeds() throws Exception {
    boolean canMount = MountProcess.obstacle().isEmpty();
    List<String> blocks =
        BLOCK
            .matcher(Files.readString(Path.of("../docs", PAGE)))
            .results()
            .map(block -> block.group(1))
            .toList();
    String commands =
        blocks.stream()
            .skip(3)
            .flatMap(String::lines)
            .filter(line -> canMount || !line.contains("sudo "))
            .collect(Collectors.joining("\n"));
    try {
      String demo = run(PACK + blocks.get(0) + blocks.get(1));
      String export = EXPORT.matcher(demo).results().findFirst().orElseThrow().group();

      await()
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(() ->
              Samples.assertShown(PAGE, "List the members", run(export + "\n" + blocks.get(2))));
      String output = run(SUDO + export + "\n" + commands);

      Samples.assertShown(PAGE, "Start a cluster", demo);
      assertThat(demo).contains("ok      every acknowledged write was applied exactly once");
      assertThat(output)
          .containsSubsequence(
              "hello\n",
              "PUT\tgreeting\thello\nPUT\tgreeting\thi\n",
              "fencing token: ",
              "README.md",
              "hi\n",
              "UNREACHABLE");
      assertThat(directory.resolve(".trivet/README.copy"))
          .hasSameBinaryContentAs(directory.resolve("README.md"));
      assertThat(directory.resolve(".trivet/demo")).doesNotExist();
    } finally {
      var _ = run("umount -l .trivet/data || true; ./trivet demo --clean");
    }
  }

  /** In a network namespace of its own, because the default ports may be in use on this machine. */
  @Test
  void serveWithoutOptionsRunsOneNodeThatKeepsItsData() throws Exception {
    Assumptions.assumeTrue(
        run("if unshare --net ip link; then echo allowed; fi").contains("allowed"),
        "needs root, unshare and ip");
    Files.writeString(
        directory.resolve("script"),
        """
        ip link set lo up
        trap 'kill $node' EXIT
        for command in 'put greeting hello' 'get greeting'; do
          ./trivet serve & node=$!
          ./trivet $command
          kill $node
          wait $node
        done
        trap - EXIT
        """);

    assertThat(run("unshare --net bash -e script")).endsWith("\nhello\n");
    assertThat(directory.resolve("default.trivet")).isNotEmptyDirectory();
  }

  /** Returns the standard output of a script, which stops at the first command that fails. */
  private String run(String script) throws IOException, InterruptedException {
    Path out = Files.createTempFile(directory.getParent(), "out", ".txt");
    Path err = Files.createTempFile(directory.getParent(), "err", ".txt");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-exo", "pipefail", "-c", script).directory(directory.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("TRIVET_TIMEOUT", "120");
    // Lets the demo's nodes use the build's AOT cache.
    builder
        .environment()
        .put(
            "TRIVET_JVM_OPTIONS",
            Stream.of("trivet.cache", "trivet.libraries", CheckedJvms.PROPERTY)
                .filter(name -> System.getProperty(name) != null)
                .map(name -> "-D" + name + "=" + System.getProperty(name))
                .collect(Collectors.joining(" ")));
    Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      boolean hasExited = process.waitFor(6, TimeUnit.MINUTES);
      assertThat(hasExited && process.exitValue() == 0)
          .as("succeeded:%n%s%s", Files.readString(out), Files.readString(err))
          .isTrue();
      return Files.readString(out);
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroyForcibly();
    }
  }
}
