package dev.trivet.bench.apps;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tables that {@code chaos-tests/compare-gluster} makes of the benchmarks' output. */
@Tag("system")
final class ComparisonTablesIT {
  @TempDir private Path directory;

  @Test
  void eachSystemGetsAColumnAndTheLocalDiskHasNoCosts() throws Exception {
    Files.writeString(
        directory.resolve("delegated-1.txt"),
        """
        wiki-edit   2.50 edits/s   800.000 ms of CPU time each; p50 900.0 ms, p99 1500.0 ms; 3 wrong responses
          each:      41.00 gRPC calls (Mutate 40.00, Check 1.00)
          first problem: 404 wrong page
        """);
    Files.writeString(
        directory.resolve("exclusive-1.txt"),
        "wiki-edit  500.00 edits/s   2.000 ms of CPU time each; p50 9.0 ms, p99 15.0 ms; 0 wrong responses\n");
    Files.writeString(
        directory.resolve("local-1.txt"),
        "wiki-edit 1,000.00 edits/s   p50 3.0 ms, p99 5.0 ms; 0 wrong responses\n");

    assertThat(tables("delegated exclusive local", 1).lines())
        .startsWith(
            "| row | unit | Trivet, delegated | Trivet, exclusive | local disk | Trivet, delegated / Trivet, exclusive"
                + " | Trivet, delegated / local disk | Trivet, exclusive / local disk |",
            "|---|---|---|---|---|---|---|---|",
            "| `wiki-edit` | edits/s | 2.5 | 500 | 1000 | 0.005 | 0.003 | 0.50 |",
            "")
        .contains(
            "| `wiki-edit` | CPU ms | 800.00 | 2.00 | - | 400.00 | - | - |",
            "| `wiki-edit`, p99 | ms | 1500.0 | 15.0 | 5.0 | 100.00 | 300.00 | 3.00 |",
            "| `wiki-edit`, wrong | responses | 3 | 0 | 0 |")
        .endsWith("| `wiki-edit`, gRPC calls | each | 41 | - | - |");
  }

  @Test
  void severalRunsGiveAMedianAndShowAFailedOne() throws Exception {
    Files.writeString(
        directory.resolve("trivet-1.txt"), "untar 1,300.0 files/s 2.0 ms of CPU time each\n");
    Files.writeString(
        directory.resolve("trivet-2.txt"), "untar 700.0 files/s 4.0 ms of CPU time each\n");
    Files.writeString(directory.resolve("baseline-1.txt"), "untar failed: no space\n");
    Files.writeString(
        directory.resolve("baseline-2.txt"), "untar 500.0 files/s 6.0 ms of CPU time each\n");

    assertThat(tables("trivet baseline", 2).lines())
        .contains(
            "| `untar` | files/s | 1000 (700 to 1300) | 500, 1 of 2 runs | 2.00 |",
            "| `untar` | CPU ms | 3.00 (2.00 to 4.00) | 6.00, 1 of 2 runs | 0.50 |");
  }

  private String tables(String systems, int runs) throws Exception {
    return Shell.run(
        directory,
        "LC_ALL=C awk -v system_list='%s' -v run_count=%d -f \"$CHECKOUT\"/chaos-tests/compare-gluster.awk"
            .formatted(systems, runs));
  }
}
