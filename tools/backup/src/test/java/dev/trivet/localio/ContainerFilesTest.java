package dev.trivet.localio;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ContainerFilesTest {
  @TempDir private Path root;

  @ParameterizedTest
  @ValueSource(strings = {"backups", "hostile", "host/../file", "host/anonymous/a", "/dev/shm/a"})
  void theContainersOwnFilesAreEphemeral(String path) throws IOException {
    assertThat(isEphemeral(path)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"host", "host/new/file", "named volume/file", "/dev/null"})
  void mountsAndDevicesAreNot(String path) throws IOException {
    assertThat(isEphemeral(path)).isFalse();
  }

  @Test
  void aLinkCountsAsItsTargetEvenIfThatIsMissing() throws IOException {
    Path host = Files.createDirectory(root.resolve("host"));
    Files.createSymbolicLink(host.resolve("out"), root.resolve("missing"));
    Files.createSymbolicLink(root.resolve("in"), host);

    assertThat(isEphemeral("host/out")).isTrue();
    assertThat(isEphemeral("in/file")).isFalse();
  }

  @Test
  void nothingIsEphemeralOutsideTheImage() {
    assertThat(ContainerFiles.isEphemeral(Path.of("/backups"))).isFalse();
  }

  private boolean isEphemeral(String path) throws IOException {
    String mounts =
        """
        1 0 0:50 / / rw - overlay overlay rw
        2 1 0:51 / /dev rw - tmpfs tmpfs rw
        3 2 0:52 / /dev/shm rw - tmpfs shm rw
        4 1 8:1 /root %1$s/host rw - ext4 /dev/sda1 rw
        5 4 8:1 /var/lib/docker/volumes/%2$s/_data %1$s/host/anonymous rw - ext4 /dev/sda1 rw
        6 1 8:1 /var/lib/docker/volumes/backups/_data %1$s/named\\040volume rw - ext4 /dev/sda1 rw
        """
            .formatted(root.toRealPath(), "0f".repeat(32));
    return ContainerFiles.isEphemeral(root.resolve(path), mounts);
  }
}
