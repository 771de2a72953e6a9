package dev.trivet.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.bench.wire.Access;
import dev.trivet.client.SmallNode;
import dev.trivet.errors.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
final class WatchBenchTest {
  @Test
  void aPutThatFailsEndsNeitherTheLoadNorIsItMissed() throws Exception {
    ScriptedWatches watches = new ScriptedWatches(0);
    AtomicInteger puts = new AtomicInteger();

    try (SmallNode node = SmallNode.with(watches)) {
      node.tells(put -> {
        if (puts.incrementAndGet() == 3) {
          node.refusesAfterLosing(ErrorCode.NO_LEADER, 1);
        }
        watches.tell(put);
      });
      LoadReport report = WatchBench.run(load(node), Access.OPEN);

      assertThat(puts).hasValueGreaterThan(10);
      assertThat(report.firstError()).startsWith("a put failed: ");
      assertThat(report.errors()).isLessThanOrEqualTo(1);
    }
  }

  @Test
  void aWatcherThatReceivesNothingIsAnError() throws Exception {
    ScriptedWatches watches = new ScriptedWatches(1);

    try (SmallNode node = SmallNode.with(watches)) {
      node.tells(watches::tell);
      LoadReport report = WatchBench.run(load(node), Access.OPEN);

      assertThat(report.errors()).isEqualTo(1);
      assertThat(report.firstError()).startsWith("1 watchers did not receive");
    }
  }

  private static WatchLoad load(SmallNode node) {
    return new WatchLoad(
        List.of(node.endpoint()),
        1,
        1,
        2,
        1,
        0,
        Stamp.BYTES,
        new Timing(Duration.ZERO, Duration.ofSeconds(1), List.of()));
  }
}
