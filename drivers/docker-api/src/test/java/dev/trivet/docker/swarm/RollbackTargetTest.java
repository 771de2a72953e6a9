package dev.trivet.docker.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.Service;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Version 2 runs, and its stand-in holds version 1. */
final class RollbackTargetTest {
  private final Json standIn = spec(2);

  RollbackTargetTest() {
    standIn.child("Labels").put(RollbackTarget.LABEL, spec(1).toString());
  }

  @Test
  void aSecondDrillOrRestoreKeepsTheTargetOfTheFirst() {
    assertThat(RollbackTarget.of(service(spec(2), spec(1), ""))).isEqualTo(spec(1).toString());
    assertThat(RollbackTarget.of(service(spec(2), standIn, ""))).isEqualTo(spec(1).toString());
    assertThat(RollbackTarget.of(service(spec(1), standIn, ""))).isEqualTo(spec(2).toString());
  }

  @Test
  void onlyAManualRollbackFromTheSameVersionIsCompleted() {
    assertThat(RollbackTarget.requested(service(standIn, spec(2), "rollback_completed")))
        .contains(spec(1));

    assertThat(RollbackTarget.requested(service(standIn, spec(2), "")))
        .as("between the two updates")
        .isEmpty();
    assertThat(RollbackTarget.requested(service(standIn, Json.of(null), "rollback_started")))
        .as("swarm's own")
        .isEmpty();
    assertThat(RollbackTarget.requested(service(standIn, spec(3), "rollback_started")))
        .as("from another version")
        .isEmpty();
  }

  private static Service service(Json spec, Json previous, String state) {
    return PartialResponses.service(
        Json.object()
            .put("Spec", spec)
            .put("PreviousSpec", previous)
            .put("UpdateStatus", Map.of("State", state)));
  }

  private static Json spec(int version) {
    return Json.parse(
        "{Name: app, Labels: {}, Mode: {}, TaskTemplate: {ContainerSpec: {Image: v%d}}}"
            .formatted(version));
  }
}
