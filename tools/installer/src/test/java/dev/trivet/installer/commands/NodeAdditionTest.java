package dev.trivet.installer.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.installer.deployment.DataDirectory;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.stack.StackFiles;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class NodeAdditionTest {
  private static final ClusterStatusResponse STATUS =
      ClusterStatusResponse.newBuilder().setFeatureLevel(9).build();

  private final Map<Integer, Service> services = new TreeMap<>();
  private final List<SwarmNode> servers = new ArrayList<>();
  private final Deployment deployment = new Deployment(servers, services, null, Set.of());

  NodeAdditionTest() {
    Map<String, String> variables =
        Map.of(
            "TRIVET_STACK_IMAGE",
            "trivet",
            "TRIVET_STACK_HOST_1",
            "10.0.0.1",
            "TRIVET_STACK_HOST_2",
            "10.0.0.2",
            "TRIVET_STACK_HOST_3",
            "10.0.0.3");
    new StackFiles(Path.of("../../deploy"))
        .nodes("trivet", false, variables)
        .services(Map.of("trivet-node-1", "a", "trivet-secret-1", "b"))
        .forEach(spec -> services.put(services.size() + 1, PartialResponses.serviceWithSpec(spec)));
  }

  @Test
  void aCopiedServiceIsWhatTheStackFileGivesThatNode() {
    assertThat(NodeAddition.serviceFor(2, "10.0.0.2", deployment))
        .isEqualTo(deployment.node(2).spec().edit());
  }

  @Test
  void aCopiedServiceDoesNotUseTheFirstNodesDirectory() {
    ServiceEditor first = deployment.node(1).spec().edit();
    DataDirectory.setSource(first, "/mnt/data/trivet-n1");
    services.put(1, PartialResponses.serviceWithSpec(first.json()));

    assertThat(NodeAddition.serviceFor(2, "10.0.0.2", deployment))
        .isEqualTo(deployment.node(2).spec().edit());
  }

  @Test
  void anInterruptedAdditionKeepsItsNumber() {
    Server server = join("10.0.0.9", Map.of());
    services.put(
        4,
        PartialResponses.serviceWithSpec(
            NodeAddition.serviceFor(4, server.address(), deployment).json()));

    assertThat(NodeAddition.numberFor(server, deployment, STATUS)).isEqualTo(4);
    assertThat(NodeAddition.numberFor(new Server("10.0.0.8", null), deployment, STATUS))
        .isEqualTo(5);
  }

  @Test
  void theNumberOfAMemberOrOfAnUninstalledNodeIsNotReused() {
    Server labelled = join("10.0.0.9", Map.of("trivet", "4", "trivet.address", "10.0.0.9"));
    ClusterStatusResponse status =
        STATUS.toBuilder().addMembers(MemberStatus.newBuilder().setName("n5")).build();

    assertThat(deployment.uninstalledNodes()).isEqualTo(Map.of(4, "10.0.0.9"));
    assertThat(NodeAddition.numberFor(new Server("10.0.0.8", null), deployment, status))
        .isEqualTo(6);
    assertThatThrownBy(() -> NodeAddition.numberFor(labelled, deployment, status))
        .hasMessageContaining("without a service");
  }

  @Test
  void aServerWithANodeAndAnOldClusterAreRejected() {
    Server second = join("10.0.0.2", Map.of("trivet", "2"));

    assertThatThrownBy(() -> NodeAddition.numberFor(second, deployment, STATUS))
        .hasMessageContaining("is the server of n2");
    assertThatThrownBy(() ->
            NodeAddition.numberFor(
                second, deployment, STATUS.toBuilder().setFeatureLevel(8).build()))
        .hasMessageContaining("needs level 9");
  }

  private Server join(String address, Map<String, String> labels) {
    servers.add(
        PartialResponses.node(
            Json.object()
                .put("ID", address)
                .put("Status", Map.of("Addr", address, "State", "ready"))
                .put("Spec", Map.of("Availability", "active", "Labels", labels))));
    return Server.of(servers.getLast());
  }
}
