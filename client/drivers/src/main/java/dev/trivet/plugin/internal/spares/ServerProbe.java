package dev.trivet.plugin.internal.spares;

import com.google.common.net.HostAndPort;
import dev.trivet.swarm.docker.SwarmNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Tells a lost server from a busy one. The kernel accepts or rejects a connection to the swarm's
 * port however slow its programs are. Confined to one thread.
 */
final class ServerProbe {
  /** Long enough for Linux to repeat a lost packet. */
  private static final Duration TIMEOUT = Duration.ofMillis(1_500);

  private static final Duration RESPONSE_VALID = Duration.ofSeconds(1);

  /** Lasts from the first missed renewal to the end of the lease. */
  private static final Duration SILENCE_VALID = Duration.ofSeconds(4);

  private record Result(boolean isAlive, long validUntilNanos) {}

  private final Map<String, Result> results = new HashMap<>();

  boolean isAlive(SwarmNode server) {
    String address = server.json().text("ManagerStatus", "Addr");
    results.values().removeIf(result -> result.validUntilNanos() - System.nanoTime() < 0);
    return !address.isEmpty() && results.computeIfAbsent(address, ServerProbe::probe).isAlive();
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
