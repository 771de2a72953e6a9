package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.chaos.ChaosMain;
import dev.trivet.chaos.environment.Hosts;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One round of {@code trivet chaos rounds databases}. */
@Tag("exclusive")
@Tag("system")
final class DatabaseCrashIT {
  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void commitsSurviveAKilledMountAKilledLeaderAndAPowerLoss(@TempDir Path directory)
      throws Exception {
    String obstacle = MountProcess.obstacle() + Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle);
    var _ = ForeignProgram.PSQL.require();
    var _ = ForeignProgram.MARIADBD.require();
    List<String> flags = new ArrayList<>(List.of("-Dtrivet.chaos.programs=../chaos-tests/faults"));
    flags.add("-Dtrivet.cache=" + System.getProperty("trivet.cache", ""));
    List<String> command = new ArrayList<>(LocalCluster.java(flags));
    command.addAll(List.of(ChaosMain.class.getName(), "rounds", "databases", "1", "1"));
    command.add(directory.resolve("run").toString());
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
      assertThat(report).contains("postgres", "mariadb", "kill-mount", "kill-leader", "power-all");
    } finally {
      run.destroy();
    }
  }
}
