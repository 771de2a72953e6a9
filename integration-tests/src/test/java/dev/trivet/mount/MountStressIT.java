package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.chaos.ChaosMain;
import dev.trivet.chaos.environment.Programs;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.testing.Seeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** About a minute of the stress workloads of {@code trivet chaos}. */
@Tag("system")
@Tag("exclusive")
final class MountStressIT {
  @ParameterizedTest
  @ValueSource(strings = {"stress,shared-stress", "delegated-stress"})
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void mountsKeepTheirPromisesThroughPausesAndKills(String workloads, @TempDir Path directory)
      throws Exception {
    String obstacle = MountProcess.obstacle() + Programs.missing("gcc");
    assumeTrue(obstacle.isEmpty(), obstacle);
    List<String> command =
        new ArrayList<>(
            LocalCluster.java(List.of("-Dtrivet.cache=" + System.getProperty("trivet.cache", ""))));
    command.addAll(
        List.of(ChaosMain.class.getName(), "--environment=loopback", "--seed=" + Seeds.first()));
    command.addAll(List.of("--workloads=" + workloads, "--faults=pause-all,pause-leader"));
    command.addAll(List.of("--seconds=30", "--work-dir=" + directory.resolve("run")));
    Path output = directory.resolve("output");

    Process run =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      int code = run.waitFor();

      String report = Files.readString(output);
      assertThat(code).as(report).isZero();
      assertThat(report)
          .contains(workloads.split(",", -1))
          .contains("pause-all", "SIGKILL to mount");
    } finally {
      run.destroy();
    }
  }
}
