package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code trivet chaos scale-out} with the smallest disks. */
@Tag("exclusive")
@Tag("long")
final class ScaleOutIT {
  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void aFullClusterGrowsDrainsAndHealsWithoutLosingData(@TempDir Path directory) throws Exception {
    String report = ChaosSubcommand.run(directory, "scale-out", "768");

    assertThat(report)
        .contains("three nodes are full", "was drained", "has healed", "the scrub is CLEAN");
  }
}
