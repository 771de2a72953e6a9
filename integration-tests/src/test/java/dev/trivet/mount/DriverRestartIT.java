package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.driver.docker.keeper.Keeper;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.Python;
import dev.trivet.local.TestClients;
import dev.trivet.mount.kernel.Mounts;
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
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The volume driver and its keeper as processes. This test takes Docker's part, and the programs of
 * {@code posix/restart.py} run on bind mounts, as containers do.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class DriverRestartIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String SUCCESS = "\"Err\":\"\"";
  private static final List<Process> processes = new ArrayList<>();

  @TempDir static Path directory;
  static InProcessNode node;
  static Process keeper;
  static Process driver;

  private record Container(Process process, BufferedReader requests, Writer replies) {
    void expect(String event) throws IOException {
      String line = requests.readLine();
      assertThat(event.equals(line) ? event : line + requests.lines().toList()).isEqualTo(event);
    }

    void proceed() throws IOException {
      replies.write("done\n");
      replies.flush();
    }

    void finish() throws InterruptedException {
      List<String> output = requests.lines().toList();
      assertThat(process.waitFor()).as("%s", output).isZero();
    }
  }

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    node = new InProcessNode();
    keeper = startPluginKeeper();
    driver = startServing();
  }

  @AfterAll
  static void stop() throws Exception {
    for (Process process : processes) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    Mounts.below(directory).forEach(Mounts::detach);
    if (node != null) {
      node.close();
    }
  }

  @Test
  void programsSeeNoErrorWhenANewDriverTakesOver() throws Exception {
    String besideAnother = node.newSharedVolume(0);
    String delegated = node.newSharedVolume(Sharing.SHARING_DELEGATED);
    List<String> volumes = List.of(newVolume(), node.newSharedVolume(0), besideAnother, delegated);
    Path idle = Files.createDirectory(directory.resolve("idle"));
    Path other = Files.createDirectory(directory.resolve("other"));
    try (var _ = VolumeMount.openInProcess(node.client(), besideAnother, other, "test");
        var _ = VolumeMount.openInProcess(node.client(), delegated, idle, "test")) {
      List<Container> containers = new ArrayList<>();
      for (String volume : volumes) {
        containers.add(
            run(volume.equals(delegated) ? "planned_in_new_directory" : "planned", volume));
      }

      for (int round = 0; round < 2; round++) {
        for (Container container : containers) {
          container.expect("replace");
        }
        Process previous = driver;
        driver = startServing("--take-over");
        assertThat(previous.waitFor()).isZero();
        volumes.forEach(volume -> awaitState(volume, "mounted"));
        for (Container container : containers) {
          container.proceed();
        }
      }

      for (Container container : containers) {
        container.finish();
      }
      assertThat(other.resolve("linked")).hasContent("published later");
      assertThat(idle.resolve("new/linked")).hasContent("published later");
    }
    for (String volume : volumes) {
      assertThat(call("Unmount", volume)).contains(SUCCESS);
      await().atMost(LIMIT).until(() -> isFree(volume));
    }
  }

  @Test
  void aDriverThatIsLockedOutCommitsWithTheCredentialsOfItsSuccessor() throws Exception {
    String volume = newVolume();
    Container container = run("planned", volume);
    try (TrivetClient root =
        TestClients.builder(node.endpoints()).user("root", "secret").connect()) {
      root.access().addUser("root", "secret");
      root.access().grantRole("root", "root");
      root.access().addUser("driver", "unused");
      root.access().grantRole("driver", "unowned-storage");
      try {
        // The first driver has no user, and the second an outdated password.
        for (String password : List.of("first", "second")) {
          container.expect("replace");
          root.access().enable();
          root.access().changePassword("driver", password);
          Process previous = driver;
          driver = startServing("--take-over", "--user=driver:" + password);
          assertThat(previous.waitFor()).isZero();
          awaitState(volume, "mounted");
          container.proceed();
        }
        container.finish();
      } finally {
        root.access().disable();
      }
    }
    assertThat(call("Unmount", volume)).contains(SUCCESS);
    await().atMost(LIMIT).until(() -> isFree(volume));
  }

  @Test
  void afterACrashAMountGoesOnOnlyIfNothingWasLost() throws Exception {
    List<String> volumes = List.of(newVolume(), node.newSharedVolume(0));
    List<Container> containers = new ArrayList<>();
    for (String volume : volumes) {
      containers.add(run("crashes", volume));
    }

    for (String state : List.of("mounted", "not mounted")) {
      for (Container container : containers) {
        container.expect("crash");
      }
      driver.destroyForcibly().waitFor();
      driver = startServing();
      volumes.forEach(volume -> awaitState(volume, state));
      for (Container container : containers) {
        container.proceed();
      }
    }

    for (Container container : containers) {
      container.finish();
    }
    for (String volume : volumes) {
      assertThat(isFree(volume)).as("released without waiting for its session").isTrue();
      assertThat(call("Get", volume)).contains("\"mounted_here_at\":\"\"");
      assertThat(call("Mount", volume)).contains(SUCCESS);
      assertThat(mountpoint(volume).resolve("log")).hasContent("first second");
      assertThat(call("Unmount", volume)).contains(SUCCESS);
    }
  }

  @Test
  @Tag("long")
  void aCrashOfAnOwnerLosesNothingThatWasSynced() throws Exception {
    String volume = node.newSharedVolume(Sharing.SHARING_DELEGATED);
    try (SharingMount other = new SharingMount(node, volume)) {
      Container container = run("crashed_owner", volume);
      container.expect("crash");
      // The mount counts as dirty until its checkpoint, and for a moment after it.
      await()
          .during(Duration.ofSeconds(2))
          .until(() -> node.client().volumes().get(volume).getUsedBytes() == 10);

      driver.destroyForcibly().waitFor();
      driver = startServing();
      awaitState(volume, "mounted");
      container.proceed();
      container.expect("crash");
      driver.destroyForcibly().waitFor();
      driver = startServing();
      awaitState(volume, "not mounted");
      container.proceed();

      container.finish();
      assertThat(other.content("first")).asString(UTF_8).isEqualTo("1".repeat(11));
      assertThat(other.content("second")).asString(UTF_8).isEqualTo("2".repeat(10));
    }
  }

  @Test
  void aSharedMountGoesOnAfterACrashAlthoughAWriterHasStoppedWaitingForIt() throws Exception {
    String volume = node.newSharedVolume(0);
    try (SharingMount writer = new SharingMount(node, volume)) {
      writer.put("changed", new byte[] {1});
      writer.put("removed", new byte[] {2});
      assertThat(call("Mount", volume)).contains(SUCCESS);
      Container container = run("bypassed", volume);
      container.expect("crash");
      driver.destroyForcibly().waitFor();

      CompletableFuture<Void> changes =
          InProcessMounts.inBackground(() -> {
            writer.put("changed", new byte[] {3});
            writer.run(files -> files.unlink(SharingMount.ROOT, TestMount.name("removed")));
          });
      node.expireUntil(changes::isDone);
      changes.get();
      driver = startServing();
      awaitState(volume, "mounted");

      container.proceed();
      container.finish();
      assertThat(writer.content("changed")).containsExactly(3, 4);
    }
    assertThat(call("Unmount", volume)).contains(SUCCESS);
  }

  /** The plugin's keeper comes last, and stays for the other tests. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterARebootTheKeeperAnswersUntilTheDriverHasStarted(boolean isPlugin) throws Exception {
    String volume = newVolume();
    assertThat(call("Get", volume)).contains(SUCCESS);
    Path known = directory.resolve("mounts/.known-volumes");
    await().atMost(LIMIT).until(() -> Files.readAllLines(known).contains(volume));
    driver.destroyForcibly().waitFor();
    keeper.destroyForcibly().waitFor();

    keeper = isPlugin ? startPluginKeeper() : startServing("--keeper");
    FutureTask<String> mounting = inBackground(() -> call("Mount", volume));

    assertThat(call("Get", volume)).isEqualTo("{\"Volume\":{\"Name\":\"" + volume + "\"}}");
    assertThat(call("Get", "local")).contains("never seen");
    assertThat(call("List", "")).contains('"' + volume + '"');
    assertThat(mounting).isNotDone();
    driver = startServing();
    assertThat(mounting.get()).contains(mountpoint(volume).toString());

    driver.destroyForcibly().waitFor();
    driver = startServing();
    awaitState(volume, "mounted");
    assertThat(call("Unmount", volume)).contains(SUCCESS);
  }

  @Test
  void aMountWaitsForTheHolderAndIsReleasedAfterACrashOfDocker() throws Exception {
    String volume = newVolume();
    String used = newVolume();
    Container survivor = run("crashes", used);
    survivor.expect("crash");
    FutureTask<String> mounting;
    Path other = Files.createDirectory(directory.resolve("holder"));
    try (var _ = VolumeMount.openInProcess(node.client(), volume, other, "server-2")) {
      mounting = inBackground(() -> call("Mount", volume));
      awaitState(volume, "being mounted");
      await().during(Duration.ofSeconds(2)).until(() -> !mounting.isDone());
      assertThat(call("Get", volume)).contains("\"holders\":\"server-2\"");
    }
    assertThat(mounting.get()).contains(SUCCESS);

    var _ = send("/Plugin.Activate", "");

    await().atMost(LIMIT).until(() -> isFree(volume));
    assertThat(isFree(used)).isFalse();
    survivor.process().destroyForcibly().waitFor();
    assertThat(call("Unmount", used)).contains(SUCCESS);
  }

  @Test
  void umountEndsAMountOfWhichAnotherNamespaceHasACopy() throws Exception {
    String volume = newVolume();
    Path place = Files.createDirectory(directory.resolve("copied"));
    try (VolumeMount mount = VolumeMount.openInProcess(node.client(), volume, place, "test")) {
      Files.writeString(place.resolve("file"), "written");
      Process copy = start(List.of("unshare", "--mount", "sh", "-c", "echo; exec sleep 1000"));
      assertThat(copy.inputReader().readLine()).isEmpty();

      Unmount.run(place);

      mount.awaitEnd();
      assertThat(isFree(volume)).isTrue();
      assertThatThrownBy(
              () -> Files.readString(Path.of("/proc/" + copy.pid() + "/root" + place, "file")))
          .hasMessageContaining("not connected");
      copy.destroyForcibly();
    }
    try (var _ = VolumeMount.openInProcess(node.client(), volume, place, "test")) {
      assertThat(place.resolve("file")).hasContent("written");
    }
  }

  private static String newVolume() {
    return node.newVolume(0, Durability.DURABILITY_FSYNC);
  }

  private static boolean isFree(String volume) {
    return node.client().volumes().get(volume).getSessionId() == 0;
  }

  private static Path mountpoint(String volume) {
    return directory.resolve("mounts").resolve(volume);
  }

  private static void awaitState(String volume, String state) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(call("Get", volume)).contains("\"here\":\"" + state + '"'));
  }

  private static Container run(String program, String volume) throws IOException {
    assertThat(call("Mount", volume)).contains(SUCCESS);
    Path data = Files.createDirectories(directory.resolve("data"));
    List<String> command = new ArrayList<>(List.of("unshare", "--mount", "sh", "-c"));
    command.add("mount --bind \"$1\" \"$2\" && shift 2 && exec \"$@\" 2>&1");
    command.addAll(List.of("-", mountpoint(volume).toString(), data.toString()));
    command.addAll(Python.command(Python.file("posix/restart.py"), program, data));
    Process process = start(command);
    return new Container(process, process.inputReader(), process.outputWriter());
  }

  private static Process startServing(String... options) throws IOException {
    List<String> command = new ArrayList<>(LocalCluster.java(List.of("-XX:TieredStopAtLevel=1")));
    command.addAll(List.of(LocalCluster.MAIN, "volume-plugin"));
    command.add("--endpoints=" + String.join(",", node.endpoints()));
    command.add("--socket=" + directory.resolve("trivet.sock"));
    command.add("--mounts=" + directory.resolve("mounts"));
    command.addAll(List.of(options));
    Process process = start(command);
    assertThat(process.inputReader().readLine()).contains(directory.toString());
    return process;
  }

  private static Process startPluginKeeper() throws IOException {
    Path ownSocket = directory.resolve("keeper.sock");
    Files.deleteIfExists(ownSocket);
    Process process =
        start(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "@../deploy/jvm/keeper.args",
                "-cp",
                System.getProperty("java.class.path"),
                Keeper.class.getName(),
                "--docker",
                directory.resolve("trivet.sock").toString(),
                directory.resolve("mounts").toString(),
                ownSocket.toString()));
    await().atMost(LIMIT).until(() -> Files.exists(ownSocket));
    return process;
  }

  private static Process start(List<String> command) throws IOException {
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    processes.add(process);
    return process;
  }

  private static String call(String name, String volume) throws IOException {
    return send("/VolumeDriver." + name, "{\"Name\":\"" + volume + "\",\"ID\":\"container\"}");
  }

  private static String send(String path, String json) throws IOException {
    return Daemon.connectingEachTime(directory.resolve("trivet.sock"), LIMIT)
        .send("POST", path, json.isEmpty() ? null : Json.parse(json))
        .json()
        .toString();
  }

  private static <T> FutureTask<T> inBackground(Callable<T> work) {
    FutureTask<T> task = new FutureTask<>(work);
    Thread.startVirtualThread(task);
    return task;
  }
}
