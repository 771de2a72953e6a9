package dev.trivet.driver.docker.failover;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.common.net.InetAddresses;
import dev.trivet.mount.kernel.TcpConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Set;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts Docker's connections to a server that has stopped responding. Docker leaves that to TCP,
 * with three effects:
 *
 * <ul>
 *   <li>A task's state that is sent to a lost leader holds up all later ones of this server for a
 *       quarter of an hour. Swarm would neither see a container run here, nor restart one.
 *   <li>A manager that returns hears from the leader only at the next retransmission, up to two
 *       minutes later, and starts no task until then.
 *   <li>To join an overlay network for a container that has moved here, Docker waits ten seconds
 *       for the lost server's gossip port.
 * </ul>
 *
 * <p>It also aborts the connections from {@link DownServers}, which makes them register again.
 * Confined to one thread.
 */
final class StaleConnections {
  private static final Logger LOG = LoggerFactory.getLogger(StaleConnections.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration FAILOVER_INTERVAL = Duration.ofMillis(100);

  private final LostServers servers;
  private final LongSupplier nanoTime;
  private final DownServers downServers = new DownServers();
  private boolean wasChecked;
  private boolean canAbort;

  StaleConnections(LostServers servers, LongSupplier nanoTime) {
    this.servers = servers;
    this.nanoTime = nanoTime;
  }

  /** Returns the time until the next call. */
  Duration abort() throws IOException {
    Members members = servers.members();
    if (!members.peers().isEmpty() && canAbort()) {
      abortTo(servers.silentHosts());
      for (String host :
          downServers.overdueHosts(members, servers::isResponding, nanoTime.getAsLong())) {
        abortFrom(host, members.ownPort());
      }
    }
    return servers.isFailingOver() ? FAILOVER_INTERVAL : INTERVAL;
  }

  private void abortTo(Set<String> silent) throws IOException {
    if (silent.isEmpty()) {
      return;
    }
    for (TcpConnection connection : TcpConnection.connecting()) {
      InetSocketAddress peer = connection.peer();
      if (peer.getPort() == LostServers.GOSSIP_PORT && silent.contains(hostOf(peer))) {
        connection.abort();
      }
    }
    for (TcpConnection connection : TcpConnection.unanswered(1)) {
      InetSocketAddress peer = connection.peer();
      if (silent.contains(hostOf(peer)) && isManagerPort(peer)) {
        connection.abort();
        LOG.info(
            "aborted a connection to the swarm manager at {}, which does not respond",
            hostOf(peer));
      }
    }
  }

  private static void abortFrom(String host, int managerPort) throws IOException {
    for (TcpConnection connection : TcpConnection.acceptedAt(managerPort)) {
      if (hostOf(connection.peer()).equals(host)) {
        connection.abort();
        LOG.info(
            getMarker("LostManagers.reconnecting"),
            "aborted a connection from the server at {}, which responds but is down in the swarm, so that it registers again",
            host);
      }
    }
  }

  private boolean isManagerPort(InetSocketAddress address) {
    return servers.members().peers().stream()
        .anyMatch(peer -> peer.host().equals(hostOf(address)) && peer.port() == address.getPort());
  }

  private static String hostOf(InetSocketAddress address) {
    return InetAddresses.toAddrString(address.getAddress());
  }

  /** The warning comes at the start, and not only during an outage. */
  private boolean canAbort() {
    if (!wasChecked) {
      wasChecked = true;
      try {
        TcpConnection.requireAbortable();
        canAbort = true;
      } catch (IOException e) {
        LOG.warn(
            "cannot abort connections to a lost server ({}); after the loss of its leader, swarm may not see this server's tasks change for 15 minutes",
            e.getMessage());
      }
    }
    return canAbort;
  }
}
