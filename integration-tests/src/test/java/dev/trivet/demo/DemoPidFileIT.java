package dev.trivet.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class DemoPidFileIT {
  @TempDir private Path folder;
  private DemoPidFile kept;
  private Path file;
  private Process process;

  @BeforeEach
  void start() throws IOException {
    kept = new DemoPidFile(folder.resolve("demo"));
    kept.begin();
    file = kept.directory().resolve("demo-processes");
    process = new ProcessBuilder("sleep", "300").start();
  }

  @AfterEach
  void stop() {
    process.destroyForcibly();
  }

  /** The kernel reports a different start time after the clock was set. */
  @Test
  void aProcessIsKnownByAStartThatDoesNotMoveWithTheClock() throws Exception {
    kept.remember(DemoPidFile.Role.NODE, process.pid());

    Process awk =
        new ProcessBuilder("awk", "{print \"NODE\", $1, $22}", "/proc/" + process.pid() + "/stat")
            .start();
    assertThat(awk.inputReader().readLine()).isEqualTo(Files.readString(file).strip());
    assertThat(kept.end()).isEqualTo(1);
    assertThat(process.waitFor()).isNotZero();
  }

  @Test
  void aProcessThatGotTheNumberOfAnotherLaterIsLeftAlone() throws Exception {
    Files.writeString(file, "NODE " + process.pid() + " 1\n");

    assertThat(kept.end()).isZero();
    assertThat(process.isAlive()).isTrue();
  }
}
