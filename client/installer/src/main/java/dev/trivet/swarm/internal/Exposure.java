package dev.trivet.swarm.internal;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a server offers on its public addresses. Firewalls and NAT are not visible here. */
final class Exposure {
  private static final int GOSSIP_PORT = 7946;

  private Exposure() {}

  /** Describes the server as it is after the installation. Empty without a public address. */
  static Optional<String> warning(Server server, HostFacts facts, List<Integer> nodePorts) {
    List<String> addresses =
        Stream.concat(facts.addresses().stream(), facts.ipv6Addresses().stream())
            .filter(Exposure::isPublic)
            .sorted()
            .toList();
    if (addresses.isEmpty()) {
      return Optional.empty();
    }
    Set<Integer> tcp = new TreeSet<>(facts.wildcardPorts());
    tcp.addAll(nodePorts);
    // The installer binds swarm's ports to the server's address, except that of VXLAN.
    if (addresses.contains(server.address())) {
      tcp.addAll(Requirements.SWARM_PORTS);
    }
    String ports =
        Stream.concat(
                tcp.stream().map(port -> port + (port == GOSSIP_PORT ? "/tcp+udp" : "/tcp")),
                Stream.of("4789/udp"))
            .collect(Collectors.joining(", "));
    return Optional.of(
        ("warning: %s is public at %s. Unless a firewall blocks them, anyone can reach %s and every"
                + " port that a service publishes; ufw does not block Docker's ports."
                + " 'trivet swarm install --firewall' closes them: docs/how-to/deploy-swarm.md#firewall")
            .formatted(server, String.join(", ", addresses), ports));
  }

  private static boolean isPublic(String literal) {
    InetAddress address = InetAddress.ofLiteral(literal);
    byte[] bytes = address.getAddress();
    if (address instanceof Inet6Address) {
      return (bytes[0] & 0xe0) == 0x20; // Global unicast, 2000::/3.
    }
    boolean isShared = bytes[0] == 100 && (bytes[1] & 0xc0) == 64; // 100.64.0.0/10, RFC 6598.
    return !(isShared
        || address.isSiteLocalAddress()
        || address.isLoopbackAddress()
        || address.isLinkLocalAddress());
  }
}
