package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.UnixHttpClient;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UnixHttpClientTest {
  @Test
  void aRequestToAnUnresponsiveDriverTimesOut(@TempDir Path directory) throws IOException {
    Path socket = directory.resolve("driver.sock");
    try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      UnixHttpClient client = new UnixHttpClient(socket, Duration.ofMillis(200));

      assertThatThrownBy(() -> client.send("POST", "/call", "application/json", new byte[0]))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("POST /call: no response from " + socket);
    }
  }
}
