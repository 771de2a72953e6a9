package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.Python;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The volume driver with the memory limit and the JVM sizes of its container. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DriverMemoryIT {
  private static final int VOLUMES = 50;
  private static final int LIMIT_MIB = 384;
  private static final Duration OUTAGE = Duration.ofSeconds(6);
  private static final Duration PATIENCE = Duration.ofMinutes(3);

  /** On each volume: 4 large files that are read back, 12 synced ones, and 200 new names. */
  private static final String LOAD = Python.file("python/driver_memory/load.py");

  @TempDir private Path folder;

  private final List<Process> processes = new ArrayList<>();
  private long peakMib;
  private @Nullable MemoryCgroup cgroup;

  @AfterEach
  void stop() {
    processes.forEach(Process::destroyForcibly);
    MountableMachine.detachBelow(folder);
    if (cgroup != null) {
      cgroup.close();
    }
  }

  @Test
  void fiftyBusyVolumesFitInItsContainerThroughAnOutage() throws Exception {
    MountableMachine.require();
    List<String> program = Python.command(LOAD, folder + "/mounts");
    try (LocalCluster cluster = LocalCluster.at(folder, 1, List.of());
        Shell shell = new Shell()) {
      cluster.startAll();
      cluster.awaitReady(PATIENCE);
      Process driver = startDriver(cluster);
      for (int i = 0; i < VOLUMES; i++) {
        call("Create", "v-" + i, "\"Opts\":{\"shared\":\"" + (i % 2 == 0) + "\"}");
        call("Mount", "v-" + i, "\"ID\":\"container\"");
      }
      Process load = start(new ProcessBuilder(program));
      assertThat(load.inputReader().readLine()).isEqualTo(String.valueOf(VOLUMES * 17));

      long node = cluster.nodes().getFirst().pid();
      shell.run("kill -STOP " + node);
      try {
        KernelMounts.proceed(load);
        await().during(OUTAGE).until(() -> sample(driver));
      } finally {
        shell.run("kill -CONT " + node);
      }
      await().atMost(PATIENCE).until(() -> !sample(driver) || !load.isAlive());

      System.err.println("peak anonymous memory of the driver: " + peakMib + " MiB");
      assertThat(driver.isAlive()).isTrue();
      assertThat(load.waitFor()).isZero();
      assertThat(peakMib).isBetween(1L, LIMIT_MIB - 1L);
    }
  }

  /** Returns false if the driver has ended. */
  private boolean sample(Process driver) throws IOException {
    if (driver.isAlive()) {
      for (String line : Files.readAllLines(Path.of("/proc/" + driver.pid() + "/status"))) {
        if (line.startsWith("RssAnon:")) {
          peakMib = Math.max(peakMib, Long.parseLong(line.replaceAll("\\D", "")) >> 10);
        }
      }
    }
    return driver.isAlive();
  }

  private Process startDriver(LocalCluster cluster) throws IOException {
    List<String> flags =
        List.of("@../deploy/jvm/mount.args", "-Xmx128m", "-XX:MaxDirectMemorySize=96m");
    cgroup = new MemoryCgroup((long) LIMIT_MIB << 20);
    List<String> command = new ArrayList<>(cgroup.commandPrefix());
    command.addAll(LocalCluster.java(flags));
    command.addAll(List.of(LocalCluster.MAIN, "volume-plugin"));
    command.add("--endpoints=" + String.join(",", cluster.endpoints()));
    command.add("--socket=" + folder.resolve("trivet.sock"));
    command.add("--mounts=" + folder.resolve("mounts"));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("MALLOC_ARENA_MAX", "2");
    Process driver = start(builder);
    assertThat(driver.inputReader().readLine()).contains(folder.toString());
    return driver;
  }

  private Process start(ProcessBuilder builder) throws IOException {
    processes.add(builder.redirectError(ProcessBuilder.Redirect.INHERIT).start());
    return processes.getLast();
  }

  private void call(String name, String volume, String field) throws IOException {
    Json body = Json.parse("{\"Name\":\"" + volume + "\"," + field + "}");
    Daemon driver = Daemon.connectingEachTime(folder.resolve("trivet.sock"), PATIENCE);
    assertThat(driver.post("/VolumeDriver." + name, body).toString()).contains("\"Err\":\"\"");
  }
}
