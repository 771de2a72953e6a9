package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.SwarmNode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class PlacementTest {
  @Test
  void labelledServersKeepTheirNodesAndNamedOnesComeFirst() {
    SwarmNode spare = node(4, "ready", "");

    List<Server> chosen =
        Placement.choose(
            swarmOf(node(1, "ready", ""), node(2, "ready", "3"), node(3, "down", ""), spare),
            List.of(Server.of(spare), new Server("10.0.0.9", null)));

    assertThat(chosen).map(Server::address).containsExactly("10.0.0.4", "10.0.0.9", "10.0.0.2");
  }

  @Test
  void aServerUnderTwoAddressesCountsOnce() {
    SwarmNode first = node(1, "ready", "");

    assertThatThrownBy(() ->
            Placement.choose(
                swarmOf(first, node(2, "ready", ""), node(3, "down", "")),
                List.of(new Server("192.168.0.1", first))))
        .hasMessageContaining("there are only s1 (192.168.0.1) and s2 (10.0.0.2);");
  }

  @Test
  void theNodeOfALostServerIsNotGivenToAnother() {
    Deployment swarm =
        swarmOf(
            node(1, "ready", "1"),
            node(2, "down", "2"),
            node(3, "ready", "3"),
            node(4, "ready", ""));

    assertThatThrownBy(() -> Placement.choose(swarm, List.of()))
        .hasMessageContaining("replace-server n2");
  }

  @Test
  void aLabelOnTwoServersIsRejected() {
    Deployment swarm =
        swarmOf(
            node(1, "ready", "1"),
            node(2, "ready", "1"),
            node(3, "ready", ""),
            node(4, "ready", ""));

    assertThatThrownBy(() -> Placement.choose(swarm, List.of()))
        .hasMessageContaining("2 servers have the label trivet=1");
  }

  @Test
  void theOverlayNetworksAvoidTheServersAddresses() {
    assertThat(SwarmSetup.overlayPool(List.of("10.0.0.1", "10.200.3.4")))
        .isEqualTo("10.201.0.0/16");
  }

  private static Deployment swarmOf(SwarmNode... nodes) {
    return new Deployment(List.of(nodes), Map.of(), null, Set.of());
  }

  private static SwarmNode node(int number, String state, String label) {
    return PartialResponses.node(
        Json.of(
            Map.of(
                "ID", "id" + number,
                "Description", Map.of("Hostname", "s" + number),
                "Status", Map.of("State", state, "Addr", "10.0.0." + number),
                "Spec", Map.of("Availability", "active", "Labels", Map.of("trivet", label)))));
  }
}
