package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.testing.Seeds;
import java.nio.file.Path;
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
    var _ = ForeignProgram.MARIADBD.require();

    String report = ChaosSubcommand.run(directory, "rounds", "databases", "1", "" + Seeds.first());

    assertThat(report).contains("postgres", "mariadb", "kill-mount", "kill-leader", "power-all");
  }
}
