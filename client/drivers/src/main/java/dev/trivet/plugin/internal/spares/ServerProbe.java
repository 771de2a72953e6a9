package dev.trivet.plugin.internal.spares;

import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import dev.trivet.mount.kernel.TcpConnection;
import dev.trivet.swarm.docker.internal.api.SwarmNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a lost server from a busy one. The kernel accepts or rejects a connection to the swarm's
 * port however slow its programs are. Confined to one thread.
 */
final class ServerProbe {
  private static final Logger LOG = LoggerFactory.getLogger(ServerProbe.class);
  private static final int GOSSIP_PORT = 7946;

  /** Long enough for Linux to repeat a lost packet. */
  private static final Duration TIMEOUT = Duration.ofMillis(1_500);

  private static final Duration RESPONSE_VALID = Duration.ofSeconds(1);

  /** Lasts from the first missed renewal to the end of the lease. */
  private static final Duration SILENCE_VALID = Duration.ofSeconds(4);

  private record Result(boolean isAlive, long validUntilNanos) {}

  private final Map<String, Result> results = new HashMap<>();

  /** The hosts whose last probe got no response. */
  private final Set<String> silentHosts = new HashSet<>();

  boolean isAlive(SwarmNode server) {
    String address = server.managerAddress();
    results.values().removeIf(result -> result.validUntilNanos() - System.nanoTime() < 0);
    if (address.isEmpty()) {
      return false;
    }
    boolean isAlive = results.computeIfAbsent(address, ServerProbe::probe).isAlive();
    String host = HostAndPort.fromString(address).getHost();
    var _ = isAlive ? silentHosts.remove(host) : silentHosts.add(host);
    return isAlive;
  }

  /** Forgets the results, once they no longer concern the volume's holder. */
  void reset() {
    silentHosts.clear();
  }

  /**
   * Fails Docker's attempts to gossip with the silent servers. Docker leaves an overlay network on
   * which it runs no container, even if a spare needs it. To join again before the spare starts, it
   * would wait ten seconds for the lost server.
   */
  void abortGossip() {
    if (silentHosts.isEmpty()) {
      return;
    }
    try {
      for (TcpConnection connection : TcpConnection.connecting()) {
        InetSocketAddress peer = connection.peer();
        if (peer.getPort() == GOSSIP_PORT
            && silentHosts.contains(InetAddresses.toAddrString(peer.getAddress()))) {
          connection.abort();
        }
      }
    } catch (IOException e) {
      LOG.debug("failed to abort the gossip with {}: {}", silentHosts, e.getMessage());
    }
  }

  private static Result probe(String address) {
    HostAndPort target = HostAndPort.fromString(address);
    boolean isAlive;
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(
          new InetSocketAddress(target.getHost(), target.getPort()), (int) TIMEOUT.toMillis());
      isAlive = true;
    } catch (ConnectException _) {
      // The server has rejected it, as it does while Docker restarts.
      isAlive = true;
    } catch (IOException _) {
      isAlive = false;
    }
    return new Result(
        isAlive, System.nanoTime() + (isAlive ? RESPONSE_VALID : SILENCE_VALID).toNanos());
  }
}
