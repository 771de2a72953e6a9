package dev.trivet.swarm.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ExposureTest {
  private static final String PRIVATE =
      """
      listen 00000000:0016
      listen 0100007F:0019
      address 127.0.0.1/8 lo
      address 10.0.0.1/24 eth1
      address 172.17.0.1/16 docker0
      address 100.100.0.1/32 vpn0
      address6 ::1/128
      address6 fe80::1/64
      address6 fd00::1/64
      """;
  private static final String PUBLIC = PRIVATE + "address 203.0.113.5/24 eth0";

  @Test
  void privateAddressesGetNoWarning() {
    assertThat(warning("10.0.0.1", PRIVATE, true)).isEmpty();
  }

  @Test
  void aNodesPortsAreListedWithThoseOfOtherPrograms() {
    assertThat(warning("10.0.0.1", PUBLIC, true).orElseThrow())
        .contains(
            "at 203.0.113.5.",
            "reach 22/tcp, 2379/tcp, 2380/tcp, 2381/tcp, 9000/tcp, 4789/udp and");
  }

  @Test
  void aSwarmOnPublicAddressesExposesItsOwnPorts() {
    assertThat(warning("203.0.113.5", PUBLIC, false).orElseThrow())
        .contains("reach 22/tcp, 2377/tcp, 7946/tcp+udp, 4789/udp and");
  }

  @Test
  void aGlobalIpv6AddressIsPublic() {
    assertThat(warning("10.0.0.1", PRIVATE + "address6 2001:db8::5/64", true).orElseThrow())
        .contains("at 2001:db8::5.");
  }

  private static Optional<String> warning(String address, String probe, boolean hasNode) {
    return Exposure.warning(
        new Server(address, null),
        HostFacts.parse(probe.lines().toList()),
        hasNode ? Deployment.portsWith(9000) : List.of());
  }
}
