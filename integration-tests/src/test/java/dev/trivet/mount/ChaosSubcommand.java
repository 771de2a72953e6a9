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

/**
 * Runs a subcommand of {@code trivet chaos} that needs disks of its own, a mount and PostgreSQL.
 */
final class ChaosSubcommand {
  private ChaosSubcommand() {}

  /** Appends a work directory to the arguments, expects success, and returns the output. */
  static String run(Path directory, String... arguments) throws Exception {
    String obstacle = MountProcess.obstacle() + Hosts.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle);
    var _ = ForeignProgram.PSQL.require();

    List<String> flags = new ArrayList<>(List.of("-Dtrivet.chaos.programs=../chaos-tests/faults"));
    flags.add("-Dtrivet.cache=" + System.getProperty("trivet.cache", ""));
    List<String> command = new ArrayList<>(LocalCluster.java(flags));
    command.add(ChaosMain.class.getName());
    command.addAll(List.of(arguments));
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
      return report;
    } finally {
      run.destroy();
    }
  }
}
