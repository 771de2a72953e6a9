package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.driver.docker.VolumePlugin;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.Python;
import dev.trivet.local.TestClients;
import dev.trivet.mount.kernel.MountOptions;
import dev.trivet.proto.log.Durability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Extended attributes, ACLs, holes, copies and unnamed files through the kernel. The calls are in
 * {@code posix/cases.py}, because Java cannot make most of them.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class PosixFeaturesIT {
  @TempDir static Path directory;
  static InProcessNode node;

  private String volume = "";
  private Path mountpoint = directory;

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

  @ParameterizedTest
  @ValueSource(
      strings = {"xattrs", "large_xattrs", "acls", "privileges", "holes", "copies", "unnamed"})
  void aCaseHoldsInTheMountAndAfterARemount(String name) throws Exception {
    create(0);
    try (VolumeMount _ = mount(MountOptions.DEFAULT)) {
      run(name);
    }
    try (VolumeMount _ = mount(MountOptions.DEFAULT)) {
      run(name + "_again");
    }
  }

  @Test
  void aFullVolumeRejectsCopiesAndXattrsButHonorsReservations() throws Exception {
    create(4 << 20);
    try (VolumeMount mount = mount(MountOptions.DEFAULT)) {
      run("full");

      assertThat(mount.isFenced()).isFalse();
    }
  }

  @Test
  void aLargeCopyStoresNoNewExtent() throws Exception {
    create(0);
    try (VolumeMount _ = mount(MountOptions.DEFAULT)) {
      execute("dd", "if=/dev/urandom", "of=source", "bs=1M", "count=3", "conv=fsync");
      long before = extentBytes();

      execute("cp", "source", "target");
      execute("sync", "target");

      assertThat(before).isGreaterThanOrEqualTo(3 << 20);
      assertThat(extentBytes()).isLessThan(before + (1 << 20));
      execute("cmp", "source", "target");
    }
  }

  @Test
  void optionsAllowSetUserIdProgramsAndRejectChanges() throws Exception {
    create(0);
    try (VolumeMount _ = mount(MountOptions.DEFAULT)) {
      assertThat(run("set_user_id")).isEqualTo("65534");
    }
    try (VolumeMount _ = mount(new MountOptions(true, true))) {
      assertThat(run("set_user_id")).isEqualTo("0");
      assertThatThrownBy(() -> Files.delete(mountpoint.resolve("id")))
          .hasMessageContaining("Read-only file system");
    }
  }

  @Test
  void theDockerDriverMountsWithTheOptionsThatAVolumeWasCreatedWith() throws Exception {
    ForeignProgram.CURL.require();
    Path root = Files.createDirectory(directory.resolve("driver"));
    TrivetClient client = TestClients.connect(node.endpoints());
    try (VolumePlugin _ =
        VolumePlugin.start(
            new DriverPaths(directory.resolve("driver.sock"), root),
            client,
            LostServers.DEFAULT_LIMIT,
            false)) {
      for (String options :
          List.of("'plain', 'Opts': {'ro': 'no'}", "'both', 'Opts': {'ro': 'True', 'suid': ''}")) {
        // The driver asks Docker to retry a call that takes long.
        await()
            .atMost(Duration.ofMinutes(2))
            .untilAsserted(() -> {
              assertThat(callDriver("Create", options)).containsPattern("\"Err\": ?\"\"");
              assertThat(callDriver("Mount", options + ", 'ID': 'c'"))
                  .containsPattern("\"Err\": ?\"\"");
            });
      }

      assertThat(execute("findmnt", "-rno", "VFS-OPTIONS", "trivet:plain"))
          .startsWith("rw,nosuid,nodev");
      assertThat(execute("findmnt", "-rno", "VFS-OPTIONS", "trivet:both")).startsWith("ro,nodev");
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() ->
              callDriver("Create", "'plain', 'Opts': {'shared': 'true'}")
                  .contains("exists with shared"));
      assertThat(callDriver("Create", "'new', 'Opts': {'suid': 'maybe'}"))
          .contains("true or false");
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() ->
              callDriver("Create", "'plain', 'Opts': {'suid': '1'}").contains("exists with other"));
    }
  }

  private String callDriver(String method, String nameAndFields) throws Exception {
    String body = ("{'Name': " + nameAndFields + "}").replace('\'', '"');
    return execute(
        "curl",
        "--silent",
        "--noproxy",
        "*",
        "--unix-socket",
        directory + "/driver.sock",
        "--data",
        body,
        "http://localhost/VolumeDriver." + method);
  }

  private void create(long quotaBytes) throws IOException {
    volume = node.newVolume(quotaBytes, Durability.DURABILITY_FSYNC);
    mountpoint = Files.createDirectory(directory.resolve(volume));
  }

  private VolumeMount mount(MountOptions options) {
    return VolumeMount.openInProcess(
        node.client(), volume, mountpoint, "test", WriteBudget.ofHeap(), options);
  }

  private static long extentBytes() throws IOException {
    try (Stream<Path> files = Files.walk(node.extentDirectory())) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private String run(String name) throws Exception {
    return execute(Python.command(Python.file("posix/cases.py"), name).toArray(String[]::new));
  }

  private String execute(String... command) throws Exception {
    List<String> line = new ArrayList<>(List.of("env", "--chdir=" + mountpoint));
    line.addAll(List.of(command));
    Process process = new ProcessBuilder(line).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
