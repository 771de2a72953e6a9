package dev.trivet.nio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.LocalCluster;
import dev.trivet.nio.NioProgram.Kind;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Programs that exit, compute or are frozen while they have a volume open. */
@Tag("long")
@Timeout(300)
final class NioProgramsIT {
  @TempDir static Path data;
  private static TestNode node;

  @TempDir private Path directory;
  private final List<Process> started = new ArrayList<>();

  @BeforeAll
  static void start() {
    node = new TestNode(data);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @AfterEach
  void kill() {
    started.forEach(Process::destroyForcibly);
  }

  @Test
  void whatAShutdownHookWritesIsStored() throws Exception {
    String volume = node.newVolume();

    assertThat(run(Kind.WRITES_IN_HOOK, volume).waitFor()).as(log()).isZero();

    try (FileSystem files = node.open(volume + "@now")) {
      assertThat(files.getPath("state")).hasContent("new");
      assertThat(files.getPath("log")).hasContent("last line");
      assertThat(files.getPath("done")).isDirectory();
    }
  }

  @Test
  void aProgramThatOccupiesItsSchedulerKeepsItsSessionAndHoldsUpNoOther() throws Exception {
    String volume = node.newSharedVolume(Sharing.SHARING_DELEGATED);
    Process program = run(Kind.COMPUTES, volume);
    await().until(() -> log().contains("ready"));

    writeAndResume(volume, program, () -> {});

    assertThat(log()).contains("reopenings 0");
  }

  @Test
  void aFrozenProgramContinuesInANewSession() throws Exception {
    String volume = node.newSharedVolume(Sharing.SHARING_DELEGATED);
    Process program = run(Kind.IDLES, volume);
    await().until(() -> log().contains("ready"));
    signal(program, "STOP");

    writeAndResume(volume, program, () -> signal(program, "CONT"));

    assertThat(log()).contains("reopenings 1");
  }

  private interface Step {
    void run() throws Exception;
  }

  private void writeAndResume(String volume, Process program, Step between) throws Exception {
    try (FileSystem other = TrivetFileSystems.open(node.client, volume, Map.of("timeout", "2m"))) {
      Files.writeString(other.getPath("state"), "other");
      program.getOutputStream().close();
      between.run();
      assertThat(program.waitFor()).as(log()).isZero();
      assertThat(other.getPath("state")).hasContent("other and new");
    }
  }

  private static void signal(Process program, String name) throws Exception {
    assertThat(
            new ProcessBuilder("sh", "-c", "kill -" + name + " " + program.pid()).start().waitFor())
        .isZero();
  }

  private Process run(Kind kind, String volume) throws IOException {
    List<String> command =
        new ArrayList<>(
            LocalCluster.java(List.of("-XX:TieredStopAtLevel=1", "-XX:ActiveProcessorCount=1")));
    command.addAll(
        List.of(
            NioProgram.class.getName(),
            kind.name(),
            "trivet://" + volume + "@" + node.cluster.endpoint()));
    started.add(
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start());
    return started.getLast();
  }

  private String log() throws IOException {
    return Files.readString(directory.resolve("log"));
  }
}
