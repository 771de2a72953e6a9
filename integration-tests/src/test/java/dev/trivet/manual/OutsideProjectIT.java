package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.mount.MountableMachine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code chaos-tests/containers/java-project}. */
@Tag("long")
@Tag("exclusive")
@Timeout(value = 40, unit = TimeUnit.MINUTES)
final class OutsideProjectIT {
  @TempDir private Path directory;

  @Test
  void aMavenProjectUsesTheFileSystemAndTheContainersAsTheManualSays() throws Exception {
    MountableMachine.require();
    List.of(
            ForeignProgram.DOCKERD,
            ForeignProgram.MMDEBSTRAP,
            ForeignProgram.GIT,
            ForeignProgram.CURL)
        .forEach(ForeignProgram::require);
    Path log = directory.resolve("log");
    ProcessBuilder builder =
        new ProcessBuilder("../chaos-tests/containers/java-project")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("TRIVET_LIB", System.getProperty("trivet.libraries", ""));

    Process script = builder.start();

    try {
      assertThat(script.waitFor()).as(Files.readString(log)).isZero();
      assertThat(log).content().contains("Tests run: 5, Failures: 0, Errors: 0, Skipped: 0");
    } finally {
      script.destroy();
    }
  }
}
