package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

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
    assertThat(warning(PRIVATE)).isEmpty();
  }

  @Test
  void publicIpv4AndGlobalIpv6AddressesGetOne() {
    assertThat(warning(PUBLIC).orElseThrow()).contains("at 203.0.113.5.");
    assertThat(warning(PRIVATE + "address6 2001:db8::5/64").orElseThrow())
        .contains("at 2001:db8::5.");
  }

  @Test
  void theOwnPortsAreThoseOfSwarmAndOfTheNode() {
    assertThat(Exposure.ownPorts(Deployment.portsWith(9100)))
        .isEqualTo("2377/tcp,2379/tcp,2380/tcp,2381/tcp,7946/tcp,9100/tcp,4789/udp,7946/udp");
  }

  private static Optional<String> warning(String probe) {
    return Exposure.warning(new Server("10.0.0.1", null), HostFacts.parse(probe.lines().toList()));
  }
}
