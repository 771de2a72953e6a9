package dev.trivet.bench.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.cli.AppBenchRow;
import org.junit.jupiter.api.Test;

final class BenchAppsCommandTest {
  /** ComparisonTablesIT has lines of the same form. */
  @Test
  void aRowShowsItsCostsWithTheLargestPartFirst() {
    AppBenchRow row =
        AppBenchRow.newBuilder()
            .setRow("wiki-view")
            .setUnit("views/s")
            .setValue(1234.5)
            .setP50Ms(2)
            .setP99Ms(30)
            .setServerCpuUsPerOp(1500)
            .setWrongResponses(2)
            .setFirstProblem("outdated")
            .addCosts(AppBenchRow.Cost.newBuilder().setName("Raft entries").setPerOp(4.5))
            .addCosts(
                AppBenchRow.Cost.newBuilder()
                    .setName("gRPC calls")
                    .setPerOp(3)
                    .putParts("Check", 1)
                    .putParts("Mutate", 2))
            .build();

    assertThat(BenchAppsCommand.lines(row))
        .map(line -> line.replaceAll(" +", " "))
        .containsExactly(
            "wiki-view 1,234.50 views/s 1.500 ms of CPU time each; p50 2.0 ms, p99 30.0 ms; 2 wrong responses",
            " each: 4.50 Raft entries",
            " each: 3.00 gRPC calls (Mutate 2.00, Check 1.00)",
            " first problem: outdated");
  }
}
