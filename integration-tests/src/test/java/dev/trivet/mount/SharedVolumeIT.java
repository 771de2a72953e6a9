package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.Python;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.Sharing;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Several kernel mounts of one volume. The calls are in {@code posix/shared.py}. */
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
class SharedVolumeIT {
  private static final Duration LONG_LIFE = Duration.ofMinutes(1);

  @TempDir static Path directory;
  static InProcessNode node;

  private final List<VolumeMount> mounts = new ArrayList<>();
  String volume = "";

  @BeforeAll
  static void start() throws Exception {
    PosixCases.prepare(directory);
    node = new InProcessNode();
  }

  @AfterAll
  static void stop() throws IOException {
    if (node != null) {
      node.close();
    }
  }

  @BeforeEach
  void createVolume() {
    volume = node.newSharedVolume(sharing());
  }

  Sharing sharing() {
    return Sharing.SHARING_STRICT;
  }

  @AfterEach
  void unmount() {
    mounts.forEach(VolumeMount::close);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "close_to_open",
        "names",
        "appends",
        "counters",
        "locks",
        "fsyncs",
        "open_files",
        "locked_size",
        "locked_content",
        "flock_after_close",
        "new_trees",
        "sqlite_wal",
        "largest_appends"
      })
  void aGuaranteeHoldsAcrossThreeMounts(String name) throws Exception {
    finish(python("shared.py", name, mount("a"), mount("b"), mount("c")));
  }

  @Test
  @Tag("long")
  void twoMountsUseManyOfEachOthersNewDirectoriesAtOnce() throws Exception {
    finish(python("shared.py", "recalls", mount("a"), mount("b")));
  }

  @Test
  void theGuaranteesHoldWhileTheModeChangesAndOnceItIsDelegated() throws Exception {
    Path[] all = {mount("a"), mount("b"), mount("c")};
    Process program = python("shared.py", "changing_modes", all);

    for (Sharing mode :
        List.of(Sharing.SHARING_DELEGATED, Sharing.SHARING_STRICT, Sharing.SHARING_DELEGATED)) {
      expect(program, "change");
      node.setSharing(volume, mode);
      boolean isDelegated = mode == Sharing.SHARING_DELEGATED;
      await().until(() -> isNewDirectoryOwned(all[0]) == isDelegated);
      KernelMounts.proceed(program);
    }

    finish(program);
    for (String name : List.of("close_to_open", "fsyncs")) {
      finish(python("shared.py", name, all));
    }
  }

  private boolean isNewDirectoryOwned(Path mount) throws IOException {
    long inode = (Long) Files.getAttribute(Files.createTempDirectory(mount, "probe"), "unix:ino");
    return node.owningSession(volume, inode) != 0;
  }

  static void expect(Process program, String request) throws IOException {
    String line = program.inputReader().readLine();
    if (!request.equals(line)) {
      program.getOutputStream().close();
      throw new AssertionError(line + program.inputReader().lines().toList());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"xattrs", "acls", "privileges", "unnamed"})
  void aPosixCaseHoldsBesideAnotherMountAndIsSeenThere(String name) throws Exception {
    Path one = mount("a");
    Path other = mount("b");

    finish(python("cases.py", name, one));
    finish(python("cases.py", name + "_again", other));
  }

  @ParameterizedTest
  @ValueSource(strings = {"followed_logs", "own_writes"})
  void aRaceWithTheKernelNeitherHangsNorShowsOutdatedData(String name) throws Exception {
    finish(python("shared.py", name, mount("a"), mount("b")));
  }

  @Test
  void aMountThatIsKilledWhileItDropsPagesEndsAndItsReaderGetsAnError() throws Exception {
    Path doomed = place("killed");
    Path log = directory.resolve("dropping.log");
    Path survivor = mount("a");
    try (MountProcess process =
        MountProcess.start(mainCommand(), node.endpoints(), volume, doomed, log)) {
      process.awaitMounted();
      try {
        Path pid = Path.of("" + process.pid());
        finish(python("shared.py", "killed_while_dropping", survivor, doomed, pid));
        // The survivor's last close waits for the killed mount.
        node.expireUntil(() -> node.client().volumes().get(volume).getHoldersCount() == 1);
      } finally {
        // Aborts the connection, which frees whatever hangs.
        var _ = new ProcessBuilder("umount", "-c", "-f", doomed.toString()).start().waitFor();
      }
    }
  }

  @Test
  void aMountWithThousandsOfDirtyFilesGoesOnWhenTheOtherLeaves() throws Exception {
    runWhileAnotherMountComesAndGoes("many_dirty_files");
  }

  @Test
  void openFilesAndLocksSurviveWhenOtherMountsComeAndGo() throws Exception {
    runWhileAnotherMountComesAndGoes("handover");
  }

  private void runWhileAnotherMountComesAndGoes(String name) throws Exception {
    Process program = python("shared.py", name, mount("a"), place("b"));
    BufferedReader requests = program.inputReader();

    try (Writer replies = program.outputWriter()) {
      for (String line = requests.readLine(); line != null; line = requests.readLine()) {
        switch (line) {
          case "mount" -> mount("b");
          case "unmount" -> {
            mounts.removeLast().close();
            await().atMost(InProcessMounts.EVENTUALLY).until(mounts.getFirst().local()::isAlone);
          }
          default -> throw new AssertionError(line + requests.lines().toList());
        }
        replies.write("done\n");
        replies.flush();
      }
    }

    assertThat(program.waitFor()).isZero();
  }

  @Test
  void aKilledMountLosesItsLockAndTheOthersGoOn() throws Exception {
    Path survivor = mount("a");
    Path doomed = place("killed");
    Path log = directory.resolve("killed.log");
    try (MountProcess process =
        MountProcess.start(mainCommand(), node.endpoints(), volume, doomed, log)) {
      process.awaitMounted();
      assertThat(node.client().volumes().get(volume).getHoldersList()).hasSize(2).startsWith("a");

      Process program =
          python("shared.py", "killed", survivor, doomed, Path.of("" + process.pid()));
      node.expireUntil(() -> !program.isAlive());

      finish(program);
      assertThat(node.client().volumes().get(volume).getHoldersList()).containsExactly("a");
    }
  }

  @Test
  void theErrorForAnExclusiveVolumeNamesTheHolderAndTheOption() throws Exception {
    volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    mount("host-1");

    assertThatThrownBy(() -> mount("host-2")).hasMessageContainingAll("host-1", "'shared'");
  }

  @Test
  void theCommandLineSetsTheOptionAndListsAllHolders() throws Exception {
    volume = "by-cli";
    trivet("create", volume, "--shared", "--uid=7", "--gid=8", "--mode=1770");
    assertThat(Files.readAttributes(mount("host-1"), "unix:uid,gid,mode"))
        .isEqualTo(Map.of("uid", 7, "gid", 8, "mode", 041770));
    mount("host-2");

    assertThat(trivet("ls")).contains("host-1,host-2");
    assertThat(trivet("inspect", volume)).containsPattern("host-1\n +host-2\nshared: +yes");
    trivet("update", volume, "--shared=false");
    assertThatThrownBy(() -> mount("host-3")).hasMessageContaining("is mounted by host-1");
  }

  private static String trivet(String... arguments) throws Exception {
    List<String> command = mainCommand();
    command.add("volume");
    command.addAll(List.of(arguments));
    command.addAll(List.of("--endpoints", String.join(",", node.endpoints())));
    return finish(new ProcessBuilder(command).redirectErrorStream(true).start());
  }

  private static List<String> mainCommand() {
    List<String> command = new ArrayList<>(LocalCluster.java(List.of()));
    command.add(LocalCluster.MAIN);
    return command;
  }

  Path place(String name) throws IOException {
    return Files.createDirectories(directory.resolve(volume + "-" + name));
  }

  Path mount(String name) throws IOException {
    mounts.add(VolumeMount.open(node.client(), volume, place(name), name, LONG_LIFE));
    return place(name);
  }

  /** Runs in the first directory. */
  static Process python(String script, String name, Path... arguments) throws IOException {
    List<String> line = new ArrayList<>(List.of("env", "--chdir=" + arguments[0]));
    line.addAll(Python.command(Python.file("posix/" + script), name));
    Stream.of(arguments).forEach(each -> line.add(each.toString()));
    return new ProcessBuilder(line).redirectErrorStream(true).start();
  }

  /** A program that hangs is freed when its mounts are closed. */
  static String finish(Process process) throws Exception {
    FutureTask<byte[]> reading = new FutureTask<>(process.getInputStream()::readAllBytes);
    Thread.ofPlatform().daemon().start(reading);
    assertThat(process.waitFor(3, TimeUnit.MINUTES)).as("the program has ended").isTrue();
    String output = new String(reading.get(1, TimeUnit.MINUTES), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
