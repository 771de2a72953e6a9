package dev.trivet.driver.csi.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class LeaderElectionTest {
  private final AtomicLong nanos = new AtomicLong();
  private final Set<String> working = ConcurrentHashMap.newKeySet();

  @Test
  void aLeaderIsReplacedOnlyAfterItHasStoppedRenewing() throws IOException {
    try (InMemoryApiServer server = new InMemoryApiServer();
        LeaderElection first = candidate(server, "first");
        LeaderElection second = candidate(server, "second")) {
      for (int round = 0; round < 4; round++) {
        first.reconcile();
        second.reconcile();
        nanos.addAndGet(LeaderElection.DURATION.toNanos() - 1);
        second.reconcile();
        assertThat(second.isLeader()).isFalse();
      }
      await().until(() -> working.equals(Set.of("first")));

      nanos.incrementAndGet();
      assertThat(first.isLeader()).isFalse();
      second.reconcile();
      first.reconcile();

      await().until(() -> working.equals(Set.of("second")));
    }
  }

  @Test
  void aLeaderThatCannotReachTheApiStopsWorking() throws IOException {
    try (InMemoryApiServer server = new InMemoryApiServer();
        LeaderElection leader = candidate(server, "first")) {
      leader.reconcile();
      await().until(() -> !working.isEmpty());

      server.fail(".*");
      nanos.addAndGet(LeaderElection.DURATION.toNanos());

      assertThatThrownBy(leader::reconcile).hasMessageEndingWith("503: out of order");
      await().until(working::isEmpty);
    }
  }

  private LeaderElection candidate(InMemoryApiServer server, String identity) {
    Reconciler duty =
        new Reconciler() {
          @Override
          public void reconcile() {
            working.add(identity);
          }

          @Override
          public void close() {
            working.remove(identity);
          }
        };
    return new LeaderElection(
        server.api(),
        new LeaderElection.Candidate("system", "lease", identity),
        () -> List.of(duty),
        nanos::get);
  }
}
