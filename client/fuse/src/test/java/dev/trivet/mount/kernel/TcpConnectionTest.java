package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
@Timeout(60)
final class TcpConnectionTest {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  @Test
  void aHealthyConnectionHasNoRetransmissions() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
        Socket client = new Socket(LOOPBACK, server.getLocalPort())) {
      assertThat(connectionsOf(client, 0)).hasSize(1);
      assertThat(connectionsOf(client, 1)).isEmpty();
    }
  }

  @Test
  void onlyTheServersEndIsListedAsAcceptedAtItsPort() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
        Socket client = new Socket(LOOPBACK, server.getLocalPort());
        Socket _ = server.accept()) {
      List<TcpConnection> accepted = TcpConnection.acceptedAt(server.getLocalPort());

      assertThat(accepted).hasSize(1);
      assertThat(accepted.getFirst().peer()).isEqualTo(client.getLocalSocketAddress());
    }
  }

  @Test
  void anAbortFailsOnlyItsConnection() throws IOException {
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK);
        ServerSocket otherServer = new ServerSocket(0, 1, LOOPBACK);
        Socket client = new Socket(LOOPBACK, server.getLocalPort());
        Socket other = new Socket(LOOPBACK, otherServer.getLocalPort());
        Socket accepted = otherServer.accept()) {
      TcpConnection connection = connectionsOf(client, 0).getFirst();
      try {
        connection.abort();
      } catch (IOException e) {
        // Without the right to abort it (EPERM, EOPNOTSUPP), the connection must stay.
        assertThat(e).hasMessageMatching(".*errno (1|95)");
        assertThat(connectionsOf(client, 0)).hasSize(1);
        return;
      }

      assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketException.class);
      connection.abort();
      other.getOutputStream().write(7);
      assertThat(accepted.getInputStream().read()).isEqualTo(7);
    }
  }

  @Test
  void aConnectionToAFullBacklogIsListedAsConnecting() throws IOException {
    List<SocketChannel> clients = new ArrayList<>();
    try (ServerSocket server = new ServerSocket(0, 1, LOOPBACK)) {
      for (int i = 0; i < 5; i++) {
        SocketChannel client = SocketChannel.open();
        clients.add(client);
        client.configureBlocking(false);
        var _ = client.connect(server.getLocalSocketAddress());
      }

      assertThat(to(server.getLocalSocketAddress(), TcpConnection.connecting()))
          .hasSizeBetween(1, 4);
    } finally {
      for (SocketChannel client : clients) {
        client.close();
      }
    }
  }

  private static List<TcpConnection> connectionsOf(Socket client, int retransmissions)
      throws IOException {
    return to(client.getRemoteSocketAddress(), TcpConnection.unanswered(retransmissions));
  }

  private static List<TcpConnection> to(SocketAddress peer, List<TcpConnection> all)
      throws IOException {
    List<TcpConnection> found = new ArrayList<>();
    for (TcpConnection connection : all) {
      if (connection.peer().equals(peer)) {
        found.add(connection);
      }
    }
    return found;
  }
}
