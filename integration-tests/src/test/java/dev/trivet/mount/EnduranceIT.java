package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.chaos.endurance.Endurance;
import dev.trivet.chaos.environment.ControlGroup;
import dev.trivet.chaos.report.Trend;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.MountProcess;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every step of {@code trivet chaos endurance}, in a run that is too short for anything to level
 * off.
 */
@Tag("exclusive")
@Tag("long")
final class EnduranceIT {
  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void nothingIsLostAndTheLastBackupStarts(@TempDir Path directory) throws Exception {
    String obstacle = MountProcess.obstacle() + ControlGroup.obstacle();
    assumeTrue(obstacle.isEmpty(), obstacle);
    var _ = ForeignProgram.PSQL.require();

    Endurance.Result result = Endurance.run(new Endurance.Plan(16, 4, 4, 64), directory);

    assertThat(result.violations()).isEmpty();
    assertThat(result.faults()).isNotEmpty();
    assertThat(result.trends())
        .extracting(Trend::subject)
        .contains("n1", "n2", "n3", "mount", "pgbench", "S3", "backups");
  }
}
