package dev.trivet.driver.docker.spares;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LocalDockerTest {
  @Test
  void aDaemonHasStoppedEvenIfSystemdKeepsItsSocketOpen(@TempDir Path directory)
      throws IOException {
    Path socket = directory.resolve("docker.sock");
    try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      listener.bind(UnixDomainSocketAddress.of(socket));

      assertThat(new LocalDocker(socket).acceptsRequests()).isFalse();
    }
  }
}
