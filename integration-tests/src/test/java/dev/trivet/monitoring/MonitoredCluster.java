package dev.trivet.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.ObjectArrays;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.CommandRun;
import dev.trivet.local.FreePorts;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.mount.kernel.Mounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Three nodes on small disks, a volume driver with one mount, and Prometheus. Needs root. */
final class MonitoredCluster {
  static final String SECRET = "the-cluster-secret-of-this-test-1234567890";

  /** With the default reserve, this leaves about 200 MiB for volumes. */
  private static final String DISK_SIZE = "700m";

  final String driverAddress = FreePorts.address();
  final LocalCluster nodes;
  private final Path directory;
  private final List<Process> processes = new ArrayList<>();
  private final List<String> serveOptions = new ArrayList<>();

  MonitoredCluster(Path directory) {
    this.directory = directory;
    this.nodes = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1")).withS3();
  }

  void start() throws Exception {
    TestCertificates certificates = new TestCertificates(directory, "ca").sign("node");
    serveOptions.addAll(
        List.of(
            "--secret=" + Files.writeString(directory.resolve("secret"), SECRET),
            "--peer-cert=" + certificates.certificate("node"),
            "--peer-key=" + certificates.key("node"),
            "--peer-ca=" + certificates.authority(),
            "--metrics-name-limit=5",
            "--log-level=WARN"));
    for (NodeProcess node : nodes.nodes()) {
      String disk = Files.createDirectory(node.directory()).toString();
      Programs.run("", "mount", "-t", "tmpfs", "-o", "size=" + DISK_SIZE, "tmpfs", disk);
      nodes.start(node, List.of(), serveOptions);
    }
    nodes.awaitReady(Duration.ofMinutes(5));
  }

  /** Starts the driver as deploy/monitoring/driver-metrics.yml does, and mounts a volume. */
  Path mountWithDriver(String volume) throws IOException, InterruptedException {
    Path socket = directory.resolve("driver.sock");
    String variable = "TRIVET_VOLUME_PLUGIN_METRICS";
    assertThat(Programs.DEPLOY.resolve("driver-metrics.yml")).content().contains(variable + ":");
    ProcessBuilder driver =
        process("volume-plugin", "--socket=" + socket, "--mounts=" + directory.resolve("mounts"));
    driver.environment().put(variable, driverAddress);
    Process running = driver.start();
    processes.add(running);
    await().atMost(Duration.ofMinutes(3)).until(() -> Files.exists(socket) || !running.isAlive());
    assertThat(socket).as(Files.readString(directory.resolve("driver.log"))).exists();
    String request = "{\"Name\":\"" + volume + "\",\"ID\":\"container\"}";
    Path mounted = directory.resolve("mounts").resolve(volume);
    String curl = ForeignProgram.CURL.require().toString();
    String url = "http://localhost/VolumeDriver.Mount";
    await()
        .atMost(Duration.ofMinutes(3))
        .untilAsserted(() ->
            assertThat(Programs.run("", curl, "-sd", request, "--unix-socket", "" + socket, url))
                .contains(mounted.toString()));
    return mounted;
  }

  private ProcessBuilder process(String... arguments) {
    List<String> command = new ArrayList<>(nodes.java());
    command.addAll(List.of(arguments));
    command.add("--endpoints=" + String.join(",", nodes.endpoints()));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("driver.log").toFile());
  }

  /** Runs a command against the cluster. */
  CommandRun run(String... arguments) {
    return CommandRun.of(
        ObjectArrays.concat(arguments, "--endpoints=" + String.join(",", nodes.endpoints())));
  }

  /** Runs a command that must succeed, and gives it time on a busy machine. */
  String succeed(String... arguments) {
    CommandRun run = run(ObjectArrays.concat(arguments, "--timeout=60"));
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  void stopDriver() throws IOException {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
    for (Path mounted : Mounts.below(directory.resolve("mounts"))) {
      assertThat(Mounts.detach(mounted)).isZero();
    }
  }

  void stop() throws IOException {
    stopDriver();
    nodes.close();
    for (NodeProcess node : nodes.nodes()) {
      // It fails for a disk that was never mounted.
      var _ = Mounts.detach(node.directory());
    }
  }
}
