package dev.trivet.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code blob cp} in a shell, with the sources and destinations that {@code cp} accepts. */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class BlobCopyIT {
  private LocalCluster cluster;
  private Path directory;

  @BeforeAll
  void start(@TempDir Path root) throws IOException, InterruptedException {
    directory = Files.createDirectory(root.resolve("work"));
    cluster = LocalCluster.at(root.resolve("cluster"), 1, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(Duration.ofMinutes(2));
    shell("echo hello | \"$@\" --create-bucket - trivet:files/hello");
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void standardOutputGetsOnlyTheBlob() throws Exception {
    assertThat(shell("\"$@\" trivet:files/hello /dev/stdout | cat")).isEqualTo("hello\n");
  }

  @Test
  void pipesAreReadAndWritten() throws Exception {
    shell("\"$@\" <(seq 200000) trivet:files/pipe");

    assertThat(shell("\"$@\" trivet:files/pipe /dev/fd/3 3>&1 >/dev/null | cksum"))
        .isEqualTo(shell("seq 200000 | cksum"));
  }

  @Test
  void missingDirectoriesAreCreatedAndTheLongestNameWorks() throws Exception {
    String file = "new/deeper/" + "n".repeat(255);

    shell("\"$@\" trivet:files/hello " + file);
    shell("! \"$@\" trivet:files/missing unused/");

    assertThat(directory.resolve(file)).hasContent("hello");
    assertThat(directory.resolve("unused")).doesNotExist();
  }

  /** The output of a script that must succeed. Its arguments are the command {@code blob cp}. */
  private String shell(String script) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("bash", "-o", "pipefail", "-c", script, "bash"));
    command.addAll(cluster.java());
    command.addAll(
        List.of("blob", "cp", "--timeout=60", "--endpoints", cluster.endpoints().getFirst()));
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(script).isZero();
    return output;
  }
}
