package dev.trivet.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.swarm.docker.internal.api.ContainerSummary;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RemovedTasksTest {
  @ParameterizedTest
  @CsvSource({
    "running, created, db, 2, true",
    "running, created, db, 1, false",
    "running, created, web, 2, false",
    "running, running, db, 2, false",
    "created, created, db, 2, false"
  })
  void aWorkerWaitsOnlyForARunningContainerOfAnEarlierServiceWithTheSameName(
      String state, String otherState, String otherName, String otherId, boolean waits) {
    ContainerSummary container = container(state, "db", "1");

    assertThat(
            RemovedTasks.hasSuccessor(
                container, List.of(container, container(otherState, otherName, otherId))))
        .isEqualTo(waits);
  }

  private static ContainerSummary container(String state, String serviceName, String serviceId) {
    Map<String, String> labels =
        Map.of(
            ContainerSummary.SERVICE_NAME_LABEL,
            serviceName,
            ContainerSummary.SERVICE_ID_LABEL,
            serviceId);
    return new ContainerSummary("id", List.of(), state, labels, List.of());
  }
}
