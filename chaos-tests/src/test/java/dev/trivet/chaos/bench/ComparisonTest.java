package dev.trivet.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.bench.LoadReport;
import dev.trivet.chaos.environment.Software;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the table says of the runs. */
final class ComparisonTest {
  private static final Task PUTS = new Task(Task.Load.PUT, 16, Task.Target.ALL);

  private final Comparison comparison = new Comparison();

  private void ran(Software software, double perSecond, double p50Millis, long errors) {
    comparison.add(
        PUTS,
        software,
        new LoadReport(
            "put", 16, 4, 1_000, errors, perSecond, p50Millis, 9, 20, 30, 150, 10, 700, ""));
  }

  @Test
  void oneClientHasARowAtTheLeaderAndOneAtAFollower() {
    List<Task> tasks = Task.Load.PUT.tasks(List.of(1, 64)).toList();

    assertThat(tasks.stream().map(Task::describeClients))
        .containsExactly("1 at the leader", "1 at a follower", "64");
    assertThat(tasks.stream().map(task -> task.target().select(List.of("a", "b", "c"), "a")))
        .containsExactly(List.of("a"), List.of("b", "c"), List.of("a", "b", "c"));
  }

  @Test
  void oneOddRunOfThreeChangesNeitherTheRatesNorTheirRatio() {
    ran(Software.ETCD, 1_000, 2, 0);
    ran(Software.TRIVET, 2_500, 1, 0);
    ran(Software.ETCD, 1, 500, 0);
    ran(Software.TRIVET, 2_600, 1.1, 0);
    ran(Software.ETCD, 1_100, 1.9, 0);
    ran(Software.TRIVET, 90_000, 0.01, 0);

    assertThat(comparison.table().getLast())
        .isEqualTo(
            "| put | 16 | 1,000 | 2,600 | 2.60 | 2.00 / 9.0 / 20.0 | 1.00 / 9.0 / 20.0 | 150.0"
                + " | 150.0 | 700 | 700 |");
  }

  @Test
  void failedRequestsOfEitherSystemAreCounted() {
    ran(Software.ETCD, 1_000, 2, 3);
    ran(Software.TRIVET, 2_500, 1, 4);

    assertThat(comparison.errors()).isEqualTo(7);
  }
}
