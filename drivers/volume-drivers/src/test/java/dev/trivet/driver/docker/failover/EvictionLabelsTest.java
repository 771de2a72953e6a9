package dev.trivet.driver.docker.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.swarm.EvictionLabels;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EvictionLabelsTest {
  private static final Instant NOW = Instant.parse("2020-01-01T00:00:00Z");

  private final Json spec = Json.parse("{Availability: active, Labels: {trivet: '2'}}");

  @Test
  void aReturnedServerIsActiveAndKeepsTheTimeOfItsEviction() {
    EvictionLabels.pause(spec, NOW);
    assertThat(server().availability()).isEqualTo("pause");
    assertThat(server()).matches(EvictionLabels::isEvicted);

    EvictionLabels.release(spec);

    assertThat(server().availability()).isEqualTo("active");
    assertThat(EvictionLabels.isEvicted(server())).isFalse();
    assertThat(EvictionLabels.lastEviction(server())).contains(NOW);
    assertThat(server().label("trivet")).isEqualTo("2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"pause", "drain"})
  void anOperatorsEarlierChoiceStays(String availability) {
    spec.put("Availability", availability);

    EvictionLabels.pause(spec, NOW);
    EvictionLabels.release(spec);

    assertThat(server().availability()).isEqualTo(availability);
  }

  @Test
  void aDrainDuringTheOutageStays() {
    EvictionLabels.pause(spec, NOW);
    spec.put("Availability", "drain");

    EvictionLabels.release(spec);

    assertThat(server().availability()).isEqualTo("drain");
    assertThat(EvictionLabels.isEvicted(server())).isFalse();
  }

  private SwarmNode server() {
    return PartialResponses.node(Json.object().put("Spec", spec));
  }
}
