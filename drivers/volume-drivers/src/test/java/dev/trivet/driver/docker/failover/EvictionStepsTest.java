package dev.trivet.driver.docker.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.moves.SwarmView;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.proto.services.Footprint;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * The only manager, n1, gets no response from the worker n2. That runs the tasks "a" and "b", and
 * "pinned". Swarm's heartbeat is ten seconds.
 */
final class EvictionStepsTest {
  private final Json worker = Json.parse("{ID: n2, Spec: {Availability: active}}");
  private final List<String> tasks = new ArrayList<>(List.of("a", "b", "pinned"));
  private long nanos;
  private boolean isLost = true;
  private boolean responds;
  private boolean reachesCluster = true;
  private Runnable duringChange = () -> {};

  private final FakeSwarm swarm = new FakeSwarm();
  private final ClusterContact cluster = new ClusterContact(() -> nanos);
  private final EvictionSteps steps =
      new EvictionSteps(swarm, cluster, InstantSource.fixed(Instant.EPOCH), () -> nanos);

  @Test
  void aLostServerIsPausedLosesItsMovableTasksAndIsReleasedWhenItResponds() throws IOException {
    run(3);
    assertThat(worker().availability()).isEqualTo("pause");
    assertThat(tasks).containsExactly("pinned");

    reconnect();
    run(1);
    assertThat(worker().availability()).isEqualTo("active");
    assertThat(EvictionLabels.isMarked(worker())).isFalse();
  }

  @Test
  void aManagerThatCannotReachTheClusterEvictsNobodyAlsoWhileItsNetworkReturns()
      throws IOException {
    isLost = false;
    run(5);
    reachesCluster = false;
    run(6);
    isLost = true;
    run(4);
    reachesCluster = true;
    run(2);
    reconnect();
    run(5);

    assertThat(tasks).hasSize(3);
    assertThat(EvictionLabels.lastEviction(worker())).isEmpty();
  }

  @Test
  void oneOfSeveralManagersActsOnTheClustersFirstResponse() throws IOException {
    worker.child("ManagerStatus").put("Addr", "10.0.0.2:2377");

    run(1);

    assertThat(tasks).containsExactly("pinned");
  }

  @Test
  void aServerThatReturnsWhileARequestWaitsIsNotPaused() throws IOException {
    duringChange = this::reconnect;

    run(3);

    assertThat(tasks).hasSize(3);
    assertThat(EvictionLabels.lastEviction(worker())).isEmpty();
  }

  @Test
  void aServerThatReturnsDuringItsEvictionKeepsItsOtherTasks() throws IOException {
    worker.child("Spec").put("Availability", "pause");
    duringChange = this::reconnect;

    run(5);

    assertThat(tasks).containsExactly("b", "pinned");
    assertThat(worker().availability()).as("an operator's pause").isEqualTo("pause");
    assertThat(EvictionLabels.lastEviction(worker())).isPresent();
  }

  @Test
  void aDrainedServerIsLeftToSwarm() throws IOException {
    worker.child("Spec").put("Availability", "drain");

    run(5);

    assertThat(tasks).hasSize(3);
  }

  @Test
  void aServerThatSwarmStillHearsIsReleasedAndSparedUntilItHasResponded() throws IOException {
    run(32);
    assertThat(worker().availability()).isEqualTo("pause");

    run(8);
    tasks.add("c");
    run(60);
    assertThat(worker().availability()).isEqualTo("active");
    assertThat(worker()).matches(EvictionLabels::isHidden);
    assertThat(tasks).contains("c");

    reconnect();
    run(1);
    assertThat(EvictionLabels.isMarked(worker())).isFalse();
  }

  @Test
  void aNewDriverReleasesAHiddenServerThatHasNeverRespondedToIt() throws IOException {
    EvictionLabels.pause(worker.at("Spec"), Instant.EPOCH);
    isLost = false;

    run(40);

    assertThat(worker().availability()).isEqualTo("active");
  }

  @Test
  void timeWithoutALeaderOfTheSwarmIsNoSignOfHeartbeats() throws IOException {
    run(30);
    nanos += Duration.ofSeconds(30).toNanos();
    run(30);
    worker.child("Status").put("State", "unknown");
    run(60);

    assertThat(worker().availability()).isEqualTo("pause");
  }

  private void reconnect() {
    isLost = false;
    responds = true;
  }

  private void run(int seconds) throws IOException {
    for (int second = 0; second < seconds; second++) {
      nanos += Duration.ofSeconds(1).toNanos();
      if (reachesCluster) {
        cluster.record(Map.of(), nanos);
      }
      var _ = steps.evictLost(swarm);
      steps.releaseServers(swarm);
    }
  }

  private SwarmNode worker() {
    return PartialResponses.node(worker);
  }

  /** Each task has a service of the same name. */
  private final class FakeSwarm implements SwarmManager, EvictionSteps.Probes {
    @Override
    public Members members() {
      Json manager = Json.parse("{ID: n1, ManagerStatus: {Addr: '10.0.0.1:2377'}}");
      return Members.ofManager("n1", List.of(PartialResponses.node(manager), worker()));
    }

    @Override
    public boolean isLost(String serverId) {
      return isLost && serverId.equals("n2");
    }

    @Override
    public boolean hasReturned(String serverId) {
      return responds;
    }

    @Override
    public SwarmNode server(String id) {
      return worker();
    }

    @Override
    public SwarmView view(Map<String, Footprint> footprints) {
      return new SwarmView(
          members().servers(),
          tasks.stream().map(this::serviceOf).map(PartialResponses::service).toList(),
          tasks.stream()
              .map(id -> "{ID: %1$s, ServiceID: %1$s, Slot: 1, NodeID: n2}".formatted(id))
              .map(text -> PartialResponses.task(Json.parse(text)))
              .toList(),
          footprints);
    }

    private Json serviceOf(String task) {
      return Json.parse(
          """
          {ID: %1$s, Spec: {Name: %1$s, Mode: {Replicated: {Replicas: 1}},
           TaskTemplate: {Placement: {Constraints: [%2$s]}}}}\
          """
              .formatted(task, task.equals("pinned") ? "'node.id==n2'" : ""));
    }

    @Override
    public Duration heartbeat() {
      return Duration.ofSeconds(10);
    }

    @Override
    public void updateServer(String id, Consumer<Json> change) {
      duringChange.run();
      change.accept(worker.at("Spec"));
    }

    @Override
    public boolean removeTask(String id) {
      duringChange.run();
      return tasks.remove(id);
    }
  }
}
