package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.LocalCluster;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.mount.OwnMountProgram.Ending;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.mount.kernel.Mounts;
import dev.trivet.mount.process.ChildJvm;
import dev.trivet.mount.process.ChildMount;
import dev.trivet.mount.process.ChildMountConfig;
import dev.trivet.proto.mount.MountOrder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A program can use the volume that it has mounted, and can end in any way. */
@Tag("system")
final class OwnMountIT {
  private static InProcessNode node;

  @TempDir private Path directory;

  @BeforeAll
  static void start() throws IOException {
    MountableMachine.require();
    node = new InProcessNode();
  }

  @AfterAll
  static void stop() throws IOException {
    if (node != null) {
      node.close();
    }
  }

  /** Nothing else ends a program that has deadlocked. */
  @AfterEach
  void abortMounts() throws Exception {
    for (Path left : Mounts.below(directory)) {
      new ProcessBuilder("umount", "-f", "-c", left.toString()).start().waitFor();
    }
    MountableMachine.detachBelow(directory);
  }

  @Test
  void virtualThreadsAndMappedFilesDoNotDeadlock() throws Exception {
    try (VolumeMount after = remountAfter(Ending.CLOSE, 0);
        Stream<Path> uploads = Files.list(after.mountpoint().resolve("uploads"))) {
      assertThat(uploads)
          .hasSize(OwnMountProgram.UPLOADS)
          .allSatisfy(file -> assertThat(file).hasSize(OwnMountProgram.UPLOAD_BYTES));
    }
    assertThat(directory.resolve("output"))
        .content()
        .as("the child's log")
        .containsPattern("WARN.*FuseConnection.* is in use");
  }

  @Test
  void aProgramWithAnOpenFileCanBeKilledAndLosesNoWrite() throws Exception {
    try (VolumeMount after = remountAfter(Ending.KILL, 137)) {
      assertThat(after.mountpoint().resolve("log")).hasContent("x");
    }
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"EXIT,0", "SIGNAL_BOTH,143"})
  void shutdownHooksCanStillWrite(Ending ending, int exitCode) throws Exception {
    try (VolumeMount after = remountAfter(ending, exitCode)) {
      assertThat(after.mountpoint().resolve("log")).hasContent("xy");
    }
  }

  @Test
  void aMountWhoseProcessDiesIsFencedAndRejectsWritesUntilItIsClosed() throws Exception {
    String volume = newVolume();
    try (VolumeMount mount = VolumeMount.open(node.client(), volume, directory, "test")) {
      assertThat(mount.isServed()).isTrue();
      assertThat(mount.isFenced()).isFalse();
      assertThat(MetricsPage.render(List.of(mount::addMetrics)))
          .contains("trivet_mount_fenced{volume=\"" + volume + "\"} 0");

      servers().getFirst().destroyForcibly();
      mount.awaitEnd();

      assertThat(mount.isServed()).isFalse();
      assertThat(mount.isFenced()).isTrue();
      assertThatThrownBy(() -> Files.createFile(directory.resolve("f")))
          .hasMessageContaining("not connected");
    }
    assertThat(directory).isEmptyDirectory();
  }

  @Tag("long")
  @Test
  void optionsApplyAndAnUnmountEndsTheProcess() throws Exception {
    try (VolumeMount mount =
        VolumeMount.open(
            node.client(),
            newVolume(),
            directory,
            "test",
            WriteBudget.ofHeap(),
            new MountOptions(true, false))) {
      assertThatThrownBy(() -> Files.createFile(directory.resolve("f")))
          .hasMessageContaining("Read-only");

      Unmount.run(directory);
      mount.awaitEnd();

      assertThat(mount.isServed()).isFalse();
      assertThat(mount.isFenced()).isFalse();
      assertThat(servers()).isEmpty();
    }
  }

  @Test
  void aRejectionKeepsItsCodeAndLeavesNoProcess() {
    assertThatThrownBy(() -> VolumeMount.open(node.client(), "absent", directory, "test"))
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.VOLUME_NOT_FOUND));
    assertThat(servers()).isEmpty();
  }

  @Test
  void aJvmThatFailsToStartIsQuoted() {
    ProcessBuilder jvm = Objects.requireNonNull(ChildJvm.running(MountMain.class));
    jvm.command().add(1, "-XX:+NoSuchFlag");
    MountOrder order =
        ChildMountConfig.of(node.client(), "v", directory, "test", MountOptions.DEFAULT);

    assertThatThrownBy(() -> ChildMount.open(jvm, order))
        .hasMessageContainingAll("exited with code 1", "NoSuchFlag");
  }

  /** By a flag, because Java shows only the beginning of a long command line. */
  private static List<ProcessHandle> servers() {
    return ProcessHandle.current()
        .children()
        .filter(child -> child.info().commandLine().orElse("").contains("ChildLog"))
        .toList();
  }

  private static String newVolume() {
    return node.client().volumes().create("v" + UUID.randomUUID(), 0, false).getName();
  }

  /** Runs the program. Its child must then unmount and release the volume. */
  private VolumeMount remountAfter(Ending ending, int exitCode) throws Exception {
    String volume = newVolume();
    Path mountpoint = Files.createDirectory(directory.resolve("mount"));
    Path log = directory.resolve("output");
    List<String> command =
        new ArrayList<>(
            LocalCluster.java(List.of("-XX:TieredStopAtLevel=1", "-XX:ActiveProcessorCount=2")));
    command.addAll(
        List.of(
            OwnMountProgram.class.getName(),
            String.join(",", node.endpoints()),
            volume,
            mountpoint.toString(),
            ending.name()));
    Process program =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      if (ending == Ending.KILL || ending == Ending.SIGNAL_BOTH) {
        await()
            .atMost(Duration.ofMinutes(2))
            .until(() -> Files.readString(log), text -> text.contains("the file is open"));
      }
      if (ending == Ending.KILL) {
        program.destroyForcibly();
      } else if (ending == Ending.SIGNAL_BOTH) {
        program.children().forEach(ProcessHandle::destroy);
        program.destroy();
      }
      assertThat(program.waitFor(2, TimeUnit.MINUTES)).as("the program has ended").isTrue();
      assertThat(program.exitValue()).as(Files.readString(log)).isEqualTo(exitCode);
    } finally {
      program.destroyForcibly();
    }
    await().until(() -> Mounts.below(directory).isEmpty());
    await()
        .ignoreException(NoSuchFileException.class)
        .until(() -> !MountRecord.of(mountpoint).isServed());
    return VolumeMount.openInProcess(node.client(), volume, mountpoint, "test");
  }
}
