package dev.trivet.bench.apps;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.proto.cli.AppBenchRow;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class AppBenchTest {
  @Test
  void rowsAreSelectedByTheirNamesOrTheirPrograms() {
    assertThat(AppRow.select(List.of("WordPress", " Wiki_Edit", "wordpress-page")))
        .map(AppRow::label)
        .containsExactly("wiki-edit", "wordpress-page", "wordpress-upload", "wordpress-plugin");
    assertThat(AppRow.select(List.of())).containsExactly(AppRow.values());
    assertThatThrownBy(() -> AppRow.select(List.of("view")))
        .hasMessageContainingAll("'view' is not a row", "wiki-view");
  }

  @Test
  void wrongResponsesAreCountedAndAddNothingToTheRate() throws Exception {
    AtomicLong calls = new AtomicLong();
    Application broken =
        (_, _) -> {
          throw new IOException("outdated\npage " + calls.incrementAndGet());
        };

    AppBenchRow row =
        AppBench.measure(
            broken,
            AppRow.GIT_PUSH,
            Duration.ofMillis(20),
            6,
            new CostMeter(List.of(), List.of(), List.of()));

    assertThat(row.getWrongResponses()).isPositive().isEqualTo(calls.get());
    assertThat(row.getFirstProblem()).isEqualTo("outdated page 1");
    assertThat(row.getValue()).isZero();
    assertThat(row.hasServerCpuUsPerOp()).isFalse();
  }
}
