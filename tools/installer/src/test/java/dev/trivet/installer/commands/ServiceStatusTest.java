package dev.trivet.installer.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.moves.SwarmView;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.proto.services.ServiceCheck;
import dev.trivet.proto.services.ServicesCheck;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ServiceStatusTest {
  private final Json server = Json.parse("{ID: n1, Description: {Hostname: host1}, Spec: {}}");
  private final Json task = Json.parse("{ServiceID: web, Slot: 1, NodeID: n1}");

  @Test
  void aServiceThatAnEvictionLeavesIsSlowerButNoProblem() {
    assertThat(check().getServices(0).getSlowerBecause()).isEmpty();

    task.put("Slot", 2);

    assertThat(check().getServices(0).getSlowerBecause()).contains("would return as replica 1");
    assertThat(ServiceStatus.problems(check())).isEmpty();
  }

  @Test
  void aHiddenServerIsAProblem() {
    EvictionLabels.markHidden(server.at("Spec"));

    assertThat(ServiceStatus.problems(check()))
        .singleElement()
        .asString()
        .contains("host1 is hidden");
  }

  private ServicesCheck check() {
    return ServiceStatus.withEvictions(
        ServicesCheck.newBuilder().addServices(ServiceCheck.newBuilder().setName("web")).build(),
        new SwarmView(
            List.of(PartialResponses.node(server), PartialResponses.node(Json.parse("{ID: n2}"))),
            List.of(
                PartialResponses.service(
                    Json.parse("{ID: web, Spec: {Name: web, Mode: {Replicated: {Replicas: 1}}}}"))),
            List.of(PartialResponses.task(task)),
            Map.of()));
  }
}
