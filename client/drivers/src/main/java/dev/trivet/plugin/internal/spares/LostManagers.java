package dev.trivet.plugin.internal.spares;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.common.net.InetAddresses;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.kernel.TcpConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts Docker's connections to a swarm manager that has stopped responding. Docker leaves that to
 * TCP, which takes a quarter of an hour, with two effects:
 *
 * <ul>
 *   <li>A task's state that is sent to a lost leader holds up all later ones of this server. A
 *       spare that takes over sends one, and swarm would then neither see it run nor restart any
 *       container here.
 *   <li>A manager that returns hears from the leader only at the next retransmission, up to two
 *       minutes later, and starts no task until then.
 * </ul>
 *
 * <p>Confined to one thread.
 */
final class LostManagers {
  private static final Logger LOG = LoggerFactory.getLogger(LostManagers.class);
  private static final Duration INTERVAL = Duration.ofSeconds(3);

  /** These take at least 25 s, which is longer than the swarm's election. */
  private static final int RETRANSMISSIONS = 7;

  private final LocalDocker docker;
  private boolean hasWarned;

  LostManagers(LocalDocker docker) {
    this.docker = docker;
  }

  /** Runs until the thread is interrupted. */
  void run() {
    try {
      while (true) {
        Thread.sleep(INTERVAL);
        try {
          check();
        } catch (TrivetException | IOException e) {
          LOG.debug("failed to look for connections to lost managers: {}", e.getMessage());
        }
      }
    } catch (InterruptedException _) {
      // The driver was closed.
    }
  }

  private void check() throws IOException {
    List<TcpConnection> unanswered = TcpConnection.unanswered(RETRANSMISSIONS);
    if (unanswered.isEmpty()) {
      return;
    }
    List<String> managers = docker.managerAddresses();
    for (TcpConnection connection : unanswered) {
      InetSocketAddress peer = connection.peer();
      String address = InetAddresses.toUriString(peer.getAddress()) + ":" + peer.getPort();
      if (managers.contains(address)) {
        abort(connection, address);
      }
    }
  }

  private void abort(TcpConnection connection, String address) {
    try {
      connection.abort();
      LOG.info(
          getMarker("LostManagers.aborted"),
          "aborted a connection to the swarm manager at {}, which does not respond",
          address);
    } catch (IOException e) {
      if (!hasWarned) {
        hasWarned = true;
        LOG.warn(
            getMarker("LostManagers.abort-failed"),
            "cannot abort a connection to the lost swarm manager at {} ({}); swarm may not see this server's tasks change for 15 minutes",
            address,
            e.getMessage());
      }
    }
  }
}
