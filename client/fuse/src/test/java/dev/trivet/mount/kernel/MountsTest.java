package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reading the kernel's table of mounts. */
final class MountsTest {
  @Test
  void otherMountPointsMayContainAnyBytes(@TempDir Path directory) throws IOException {
    Path table = directory.resolve("mountinfo");
    Files.writeString(table, "1 1 0:1 / /é\r rw\n2 1 0:2 / /b rw\n", StandardCharsets.ISO_8859_1);

    assertThat(Mounts.lines(table)).hasSize(2).endsWith("2 1 0:2 / /b rw");
  }
}
