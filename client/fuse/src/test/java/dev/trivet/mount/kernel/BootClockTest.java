package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class BootClockTest {
  /** The kernel shows there how long the machine is up, with the time that it was suspended. */
  private static final Path UPTIME = Path.of("/proc/uptime");

  @Test
  void theClockIsTheUptimeThatTheKernelShows() throws IOException {
    double before = uptimeSeconds();

    double now = BootClock.nanoTime() / 1e9;

    // The file has hundredths.
    assertThat(now).isBetween(before - 0.01, uptimeSeconds() + 0.01);
  }

  private static double uptimeSeconds() throws IOException {
    return Double.parseDouble(Files.readString(UPTIME).split(" ", 2)[0]);
  }
}
