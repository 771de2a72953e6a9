package dev.trivet.plugin.internal.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.internal.api.PartialResponses;
import dev.trivet.swarm.docker.internal.api.SwarmNode;
import dev.trivet.swarm.docker.internal.api.Task;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The server n1 is lost, and runs the task "a". */
final class MovableTasksTest {
  private final Json service = Json.parse("{Spec: {Mode: {Replicated: {Replicas: 1}}}}");
  private final List<Task> tasks = new ArrayList<>(List.of(task("a", "n1", "running", "running")));
  private List<SwarmNode> others =
      List.of(server("n2", "active", "ready"), server("n3", "active", "ready"));

  @Test
  void onlyTheWantedTasksOfTheLostServerMove() {
    tasks.add(task("b", "n2", "running", "running"));
    tasks.add(task("c", "n1", "shutdown", "running"));
    tasks.add(task("d", "n1", "running", "preparing"));

    assertThat(movable()).containsExactly("a", "d");
  }

  @Test
  void aPinnedTaskStays() {
    service.child("Spec", "TaskTemplate", "Placement").put("Constraints", List.of("node.id == n1"));

    assertThat(movable()).isEmpty();
  }

  @Test
  void aTaskStaysIfEveryOtherServerHasItsShare() {
    service.child("Spec", "TaskTemplate", "Placement").put("MaxReplicas", 1);
    tasks.add(task("b", "n2", "running", "preparing"));
    assertThat(movable()).containsExactly("a");

    tasks.add(task("c", "n3", "running", "preparing"));
    assertThat(movable()).isEmpty();
  }

  @Test
  void aTaskStaysIfItsPortIsTakenEverywhereElse() {
    tasks.addAll(
        List.of(task("b", "n2", "running", "running"), task("c", "n3", "running", "running")));
    Json endpoint = service.child("Spec", "EndpointSpec");
    endpoint.put("Ports", List.of(Map.of("PublishMode", "ingress", "PublishedPort", 80)));
    assertThat(movable()).containsExactly("a");

    endpoint.put("Ports", List.of(Map.of("PublishMode", "host", "PublishedPort", 80)));
    assertThat(movable()).isEmpty();
  }

  @Test
  void aTaskNeedsAnActiveServerWhichMayNotHaveReportedToANewLeader() {
    others = List.of(server("n2", "drain", "ready"), server("n3", "active", "down"));
    assertThat(movable()).isEmpty();

    others = List.of(server("n2", "active", "unknown"));
    assertThat(movable()).containsExactly("a");
  }

  @Test
  void jobsGlobalServicesAndThoseThatNeverRestartStay() {
    for (String mode : List.of("Global", "ReplicatedJob", "GlobalJob")) {
      service.child("Spec").put("Mode", Map.of(mode, Map.of()));
      assertThat(movable()).as(mode).isEmpty();
    }
    service.child("Spec").put("Mode", Map.of("Replicated", Map.of()));
    service.child("Spec", "TaskTemplate", "RestartPolicy").put("Condition", "none");
    assertThat(movable()).isEmpty();
  }

  @Test
  void aLabelOnTheServiceOrItsContainerExemptsIt() {
    service.child("Spec", "Labels").put(MovableTasks.LABEL, " False");
    assertThat(movable()).isEmpty();

    service.child("Spec", "Labels").put(MovableTasks.LABEL, "true");
    assertThat(movable()).containsExactly("a");

    service.child("Spec", "TaskTemplate", "ContainerSpec", "Labels").put(MovableTasks.LABEL, "off");
    assertThat(movable()).isEmpty();
  }

  @Test
  void aTaskForWhichAnUpdateMayWaitStays() {
    service.put("UpdateStatus", Map.of("State", "updating"));
    tasks.add(task("b", "n1", "running", "starting"));

    assertThat(movable()).containsExactly("a");
  }

  private List<String> movable() {
    return MovableTasks.of(PartialResponses.service(service), tasks, "n1", others).stream()
        .map(Task::id)
        .toList();
  }

  private static Task task(String id, String server, String desired, String state) {
    return PartialResponses.task(
        Json.parse(
            "{ID: %s, NodeID: %s, DesiredState: %s, Status: {State: %s}}"
                .formatted(id, server, desired, state)));
  }

  private static SwarmNode server(String id, String availability, String status) {
    return PartialResponses.node(
        Json.parse(
            "{ID: %s, Spec: {Availability: %s}, Status: {State: %s}}"
                .formatted(id, availability, status)));
  }
}
