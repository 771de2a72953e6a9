package dev.trivet.driver.docker.failover;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.SwarmNode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class DownServersTest {
  private static final SwarmNode OWN = server("n1", "10.0.0.1", "ready");
  private static final SwarmNode DOWN = server("n2", "10.0.0.2", "down");

  private final DownServers downServers = new DownServers();

  @Test
  void aServerThatRespondsAndStaysDownIsReportedEveryThirtySeconds() {
    Members members = swarm(DOWN, server("n3", "10.0.0.3", "ready"), server("new", "", "unknown"));

    assertThat(overdue(members, true, 0)).isEmpty();
    assertThat(overdue(members, true, 29)).isEmpty();
    assertThat(overdue(members, true, 30)).containsExactly("10.0.0.2");
    assertThat(overdue(members, true, 59)).isEmpty();
    assertThat(overdue(members, true, 60)).containsExactly("10.0.0.2");
  }

  @Test
  void theTimeStartsWhenTheServerReturns() {
    assertThat(overdue(swarm(DOWN), true, 0)).isEmpty();
    assertThat(overdue(swarm(DOWN), false, 100)).isEmpty();
    assertThat(overdue(swarm(DOWN), true, 101)).isEmpty();
    assertThat(overdue(swarm(DOWN), true, 131)).containsExactly("10.0.0.2");
  }

  @Test
  void aServerThatHasJoinedAgainUnderANewIdIsLeftAlone() {
    Members members = swarm(DOWN, server("again", "10.0.0.2", "ready"));

    assertThat(overdue(members, true, 0)).isEmpty();
    assertThat(overdue(members, true, 100)).isEmpty();
  }

  @Test
  void theOwnPortIsThatOfTheManager() {
    Json own = Json.parse("{ID: n1, ManagerStatus: {Addr: '10.0.0.1:7000'}}");

    assertThat(Members.ofManager("n1", List.of(PartialResponses.node(own), DOWN)).ownPort())
        .isEqualTo(7000);
  }

  private Set<String> overdue(Members members, boolean responds, long second) {
    return downServers.overdueHosts(members, _ -> responds, TimeUnit.SECONDS.toNanos(second));
  }

  private static Members swarm(SwarmNode... others) {
    return Members.ofManager("n1", Lists.asList(OWN, others));
  }

  private static SwarmNode server(String id, String address, String state) {
    return PartialResponses.node(
        Json.parse("{ID: %s, Status: {Addr: '%s', State: %s}}".formatted(id, address, state)));
  }
}
