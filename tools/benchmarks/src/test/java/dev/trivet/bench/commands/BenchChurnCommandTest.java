package dev.trivet.bench.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.cli.Cli;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BenchChurnCommandTest {
  @Test
  void everyOptionInSecondsTakesADuration() {
    String line =
        "bench churn --seconds 1m --warmup 500ms --compact-every 1m --progress-every 5s"
            + " --sample-every 2s --help";

    assertThat(Cli.commandLine(List.of(new BenchCommand())).parseArgs(line.split(" ", -1)).errors())
        .isEmpty();
  }
}
