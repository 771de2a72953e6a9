package dev.trivet.driver.docker.failover;

import static java.util.stream.Collectors.toSet;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the servers that swarm keeps down although they have returned. If the timer of a server's
 * old session expires while its new one is being registered, swarm marks it down and accepts its
 * heartbeats. It then gets no task until it connects again. Confined to one thread.
 *
 * <p>Source: register in manager/dispatcher/dispatcher.go of SwarmKit.
 */
final class DownServers {
  /** Docker's agent tries to register at least every 13 s, and the list of members lags by 5 s. */
  static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** By host: since when it has been down and responding, or when it was last reported. */
  private final Map<String, Long> sinceNanos = new HashMap<>();

  /**
   * Returns the hosts that have been so for too long, each once in that time.
   *
   * @param responds takes a server's id
   */
  Set<String> overdueHosts(Members members, Predicate<String> responds, long nowNanos) {
    Set<String> hosts =
        members.peers().stream()
            .filter(peer -> members.isDownWithoutSuccessor(peer.id()) && responds.test(peer.id()))
            .map(Members.Peer::host)
            .collect(toSet());
    sinceNanos.keySet().retainAll(hosts);
    Set<String> overdue = new HashSet<>();
    for (String host : hosts) {
      if (nowNanos - sinceNanos.computeIfAbsent(host, _ -> nowNanos) >= TIMEOUT.toNanos()) {
        sinceNanos.put(host, nowNanos);
        overdue.add(host);
      }
    }
    return overdue;
  }
}
