package dev.trivet.driver.docker.failover;

import com.google.common.net.HostAndPort;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.proto.services.SilenceReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The swarm, as this server last saw it.
 *
 * @param servers all of them on a manager, and none elsewhere
 * @param peers the servers to probe: all others on a manager, and the managers on a worker
 */
record Members(String ownId, List<SwarmNode> servers, List<Peer> peers) {
  static final Members NONE = new Members("", List.of(), List.of());

  private static final int SWARM_PORT = 2377;
  private static final int MAX_PEERS = 100;

  /**
   * @param id on a worker, the address
   * @param port of its swarm manager; a worker rejects connections to it, which is a response too
   */
  record Peer(String id, String host, int port) {
    static Peer of(String id, String address) {
      HostAndPort parsed = HostAndPort.fromString(address);
      return new Peer(id, parsed.getHost(), parsed.getPortOrDefault(SWARM_PORT));
    }
  }

  static Members ofManager(String ownId, List<SwarmNode> servers) {
    return new Members(
        ownId,
        servers,
        servers.stream()
            .filter(server -> !server.id().equals(ownId) && !server.address().isEmpty())
            .map(Members::peerOf)
            .limit(MAX_PEERS)
            .toList());
  }

  static Members ofWorker(String ownId, List<String> managerAddresses) {
    return new Members(
        ownId,
        List.of(),
        managerAddresses.stream().map(address -> Peer.of(address, address)).toList());
  }

  boolean isManager() {
    return !servers.isEmpty();
  }

  boolean hasOneManager() {
    return servers.stream().filter(Members::isVoter).count() == 1;
  }

  /** The port of this server's swarm manager. */
  int ownPort() {
    return find(ownId).map(own -> peerOf(own).port()).orElse(SWARM_PORT);
  }

  /** A server that has left the swarm and joined it again stays down under its old id. */
  boolean isDownWithoutSuccessor(String serverId) {
    return find(serverId)
        .filter(down ->
            servers.stream()
                .filter(server -> peerOf(server).host().equals(peerOf(down).host()))
                .allMatch(SwarmNode::isDown))
        .isPresent();
  }

  boolean isHidden(String serverId) {
    return find(serverId).filter(EvictionLabels::isHidden).isPresent();
  }

  /** Whether a majority of all managers have had no response from the server for this long. */
  boolean isLost(String serverId, List<SilenceReport> reports, Duration limit) {
    List<SwarmNode> managers = servers.stream().filter(Members::isVoter).toList();
    long votes =
        managers.stream()
            .filter(manager ->
                reports.stream()
                    .filter(report -> report.getServerId().equals(manager.id()))
                    .anyMatch(
                        report -> report.getSilentMillisOrDefault(serverId, 0) >= limit.toMillis()))
            .count();
    return votes * 2 > managers.size();
  }

  private Optional<SwarmNode> find(String serverId) {
    return servers.stream().filter(server -> server.id().equals(serverId)).findFirst();
  }

  private static Peer peerOf(SwarmNode server) {
    return Peer.of(server.id(), isVoter(server) ? server.managerAddress() : server.address());
  }

  private static boolean isVoter(SwarmNode server) {
    return !server.managerAddress().isEmpty();
  }
}
