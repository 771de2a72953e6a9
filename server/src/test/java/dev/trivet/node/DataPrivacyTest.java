package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(120)
final class DataPrivacyTest {
  @TempDir private Path directory;

  @Test
  void aNodeClosesItsDataDirectoryToOtherAccounts() throws IOException {
    Path data = openToAll();

    try (InProcessCluster cluster = new InProcessCluster(directory, 1)) {
      cluster.awaitStart("n1");
    }

    assertThat(modeOf(data)).isEqualTo("rwx------");
  }

  @Test
  void aDirectoryWithOtherContentKeepsItsMode() throws IOException {
    Path data = openToAll();
    Files.createFile(data.resolve("other"));

    try (InProcessCluster cluster = new InProcessCluster(directory, 1)) {
      assertThatThrownBy(() -> cluster.awaitStart("n1")).hasMessageContaining("empty directory");
    }

    assertThat(modeOf(data)).isEqualTo("rwxr-xr-x");
  }

  private Path openToAll() throws IOException {
    return Files.setPosixFilePermissions(
        Files.createDirectory(directory.resolve("n1")),
        PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static String modeOf(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }
}
