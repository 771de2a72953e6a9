package dev.trivet.extents;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("system")
final class SystemErrorTest {
  @Test
  void aFullDiskIsRecognizedWhenErrorsAreTranslated() throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                FullDevice.class.getName())
            .redirectErrorStream(true);
    builder.environment().put("LC_ALL", "C.UTF-8");
    builder.environment().put("LANGUAGE", "de");
    Process child = builder.start();
    String output = new String(child.getInputStream().readAllBytes(), UTF_8);

    assertThat(child.waitFor()).as(output).isZero();
    assertThat(output).contains("code NO_SPACE");
    assumeFalse(output.contains("No space left"), "this C library does not translate errors");
  }

  /** Writes to the device that is always full, and prints how the failure is classified. */
  static final class FullDevice {
    private FullDevice() {}

    public static void main(String[] args) {
      try (FileChannel full = FileChannel.open(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
        full.write(ByteBuffer.allocate(1));
      } catch (IOException e) {
        System.out.println("code " + Disk.failure("writing", e).code() + ": " + e.getMessage());
      }
    }
  }
}
