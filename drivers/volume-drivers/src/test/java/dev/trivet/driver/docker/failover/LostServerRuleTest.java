package dev.trivet.driver.docker.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.proto.services.SilenceReport;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class LostServerRuleTest {
  private static final Duration LIMIT = LostServers.DEFAULT_LIMIT;

  private final ProbeTracker silences = new ProbeTracker();

  @Test
  void aGapOfFiveSecondsAndAnArpRequestStaysBelowTheDefault() {
    silences.recordResponse("n2");
    // Probes at both ends of the six seconds are lost, and the next is on its way.
    probe(Duration.ofSeconds(6).dividedBy(ProbeTracker.PROBE_INTERVAL) + 1);
    assertThat(silences.of("n2")).isLessThan(LIMIT);

    probe(1);
    assertThat(silences.of("n2")).isEqualTo(LIMIT);

    silences.recordResponse("n2");
    assertThat(silences.of("n2")).isZero();
  }

  @Test
  void aServerBehindAFirewallIsNeverSilent() {
    probe(1_000);

    assertThat(silences.of("n2")).isZero();
    assertThat(silences.hasEverResponded("n2")).isFalse();
  }

  @Test
  void onlyAMajorityOfAllManagersDecides() {
    assertThat(swarm(3).isLost("n3", List.of(silent("n1", LIMIT)), LIMIT)).isFalse();
    assertThat(swarm(3).isLost("n3", List.of(silent("n1", LIMIT), silent("n2", LIMIT)), LIMIT))
        .isTrue();
    assertThat(swarm(4).isLost("n3", List.of(silent("n1", LIMIT), silent("n2", LIMIT)), LIMIT))
        .isFalse();
    assertThat(swarm(1).isLost("n3", List.of(silent("n1", LIMIT)), LIMIT)).as("a worker").isTrue();
  }

  @Test
  void aVoteNeedsAManagerAndTheWholeTime() {
    SilenceReport own = silent("n1", LIMIT);

    assertThat(swarm(3).isLost("n3", List.of(own, own), LIMIT)).isFalse();
    assertThat(swarm(3).isLost("n3", List.of(own, silent("n5", LIMIT)), LIMIT)).isFalse();
    assertThat(swarm(3).isLost("n3", List.of(own, silent("other-swarm", LIMIT)), LIMIT)).isFalse();
    assertThat(swarm(3).isLost("n3", List.of(own, silent("n2", LIMIT.minusMillis(1))), LIMIT))
        .isFalse();
  }

  @Test
  void aManagerProbesManagersAtTheirPortAndWorkersAtTheUsualOne() {
    assertThat(swarm(2).peers())
        .hasSize(4)
        .startsWith(
            new Members.Peer("n2", "10.0.0.2", 7000), new Members.Peer("n3", "10.0.0.3", 2377));
  }

  private void probe(long times) {
    for (long i = 0; i < times; i++) {
      silences.recordProbe("n2");
    }
  }

  private static SilenceReport silent(String manager, Duration silence) {
    return SilenceReport.newBuilder()
        .setServerId(manager)
        .putSilentMillis("n3", silence.toMillis())
        .build();
  }

  /** Five servers, as n1 sees them. */
  private static Members swarm(int managers) {
    return Members.ofManager(
        "n1",
        IntStream.rangeClosed(1, 5)
            .mapToObj(number -> server(number, number <= managers))
            .toList());
  }

  private static SwarmNode server(int number, boolean isManager) {
    Json node = Json.parse("{ID: n%1$d, Status: {Addr: '10.0.0.%1$d'}}".formatted(number));
    if (isManager) {
      node.child("ManagerStatus").put("Addr", "10.0.0." + number + ":7000");
    }
    return PartialResponses.node(node);
  }
}
