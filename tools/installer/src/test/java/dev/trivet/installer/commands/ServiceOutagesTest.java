package dev.trivet.installer.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Task;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ServiceOutagesTest {
  private static final Instant NOW = Instant.parse("2020-01-01T00:00:00Z");

  private final Json service = Json.parse("{Spec: {Name: web, Mode: {Replicated: {Replicas: 3}}}}");

  @Test
  void aTaskGetsAMinuteToStart() {
    assertThat(problem(task("preparing", 50))).isEmpty();
    assertThat(problem(task("pending", 70))).startsWith("the service web is not running");
  }

  @Test
  void oneRunningReplicaIsEnough() {
    assertThat(
            problem(
                task("failed", 5), task("failed", 10), task("preparing", 70), task("running", 70)))
        .isEmpty();
    assertThat(problem(task("running", 1), task("failed", 10))).isEmpty();
  }

  @Test
  void aServiceThatKeepsCrashingIsDownEvenWhileItRuns() {
    assertThat(problem(task("running", 1), task("failed", 5), task("failed", 10)))
        .contains("not running");
  }

  @Test
  void aStoppedOrFinishedServiceIsNoProblem() {
    service.child("Spec", "TaskTemplate", "RestartPolicy").put("Condition", "on-failure");
    assertThat(problem(task("complete", 500))).isEmpty();

    service.put("Spec", Json.parse("{Mode: {Replicated: {Replicas: 0}}}"));
    assertThat(problem(task("failed", 500))).isEmpty();
  }

  @Test
  void anUpdateThatHasLongStartedNoTaskIsReported() {
    service.put("UpdateStatus", Map.of("State", "updating"));

    assertThat(problem(task("preparing", 500), task("running", 700))).isEmpty();
    assertThat(problem(task("preparing", 700), task("running", 700))).contains("makes no progress");
  }

  private String problem(Task... tasks) {
    return ServiceOutages.problem(PartialResponses.service(service), List.of(tasks), NOW)
        .orElse("");
  }

  private static Task task(String state, int ageSeconds) {
    return PartialResponses.task(
        Json.parse(
            "{CreatedAt: '%s', DesiredState: %s, Status: {State: %s}}"
                .formatted(
                    NOW.minusSeconds(ageSeconds),
                    state.matches("failed|complete") ? "shutdown" : "running",
                    state)));
  }
}
