package dev.trivet.installer.deployment;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a server offers on its public addresses. Other firewalls and NAT are not visible here. */
final class Exposure {
  private static final List<String> SWARM_UDP_PORTS = List.of("4789/udp", "7946/udp");

  private Exposure() {}

  /** The ports of swarm and of a node, as {@code trivet-firewall close-ports} takes them. */
  static String ownPorts(List<Integer> nodePorts) {
    Stream<String> tcp =
        Stream.concat(Requirements.SWARM_PORTS.stream(), nodePorts.stream())
            .sorted()
            .map(port -> port + "/tcp");
    return Stream.concat(tcp, SWARM_UDP_PORTS.stream()).collect(Collectors.joining(","));
  }

  /** What stays open once those ports are closed. Empty without a public address. */
  static Optional<String> warning(Server server, HostFacts facts) {
    List<String> addresses =
        Stream.concat(facts.addresses().stream(), facts.ipv6Addresses().stream())
            .filter(Exposure::isPublic)
            .sorted()
            .toList();
    if (addresses.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        ("warning: %s is public at %s. Unless another firewall blocks them, anyone can reach every"
                + " port that a service publishes; ufw does not block Docker's ports."
                + " 'trivet swarm install --firewall' closes them: docs/how-to/deploy-swarm.md#firewall")
            .formatted(server, String.join(", ", addresses)));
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
