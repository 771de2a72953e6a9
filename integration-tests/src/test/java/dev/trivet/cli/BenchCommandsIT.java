package dev.trivet.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code trivet bench} measures and says, at an etcd. */
@Tag("long")
final class BenchCommandsIT extends CommandsAtEtcd {
  @Test
  void aBenchCountsOperationsAndTheServersCpu() {
    int code =
        run(
            "bench",
            "kv",
            "--op",
            "get",
            "--clients",
            "4",
            "--keys",
            "10",
            "--seconds",
            "0.5",
            "--warmup",
            "0.1",
            "--pids",
            Long.toString(etcd.pid()),
            "-o",
            "json");

    assertThat(code).isZero();
    assertThat(out.toString()).contains("\"op\":\"get\"").contains("\"errors\":0");
    assertThat(out.toString()).doesNotContain("\"server_rss_mib\":0.0");
  }

  @Test
  void aBenchOfChurnShowsEachSampleAndTheVerdict() {
    int code =
        run(
            "bench",
            "churn",
            "--objects",
            "20",
            "--writers",
            "2",
            "--rate",
            "50",
            "--progress-every",
            "0",
            "--sample-every",
            "0.5",
            "--seconds",
            "1",
            "--warmup",
            "0",
            "-o",
            "json");

    assertThat(code).isZero();
    assertThat(out.toString().lines().toList())
        .hasSize(3)
        .anyMatch(row -> row.contains("\"disk_growth\":") && row.contains("\"violations\":0"));
  }

  @Test
  void aBenchOfChurnThatFindsGrowthIsAFailedCheck(@TempDir Path data) throws Exception {
    Files.writeString(data.resolve("file"), "some bytes");

    // A folder that does not change is once as large as before.
    int within = churnOf(data, "1.5");
    int beyond = churnOf(data, "0.5");

    assertThat(within).isZero();
    assertThat(beyond).isEqualTo(7);
    assertThat(err.toString())
        .contains("in the last quarter times the second: disk 1.000; allowed 0.500");
  }

  @Test
  void growthThatARunCannotTellIsNoLimit(@TempDir Path data) {
    int fewSamples = run("bench", "churn", "--seconds=3", "--max-growth=2", "--data=" + data);
    int ofNothing = run("bench", "churn", "--seconds=4", "--sample-every=1", "--max-growth=2");

    assertThat(fewSamples).isEqualTo(2);
    assertThat(ofNothing).isEqualTo(2);
    assertThat(err.toString())
        .contains("measuring growth needs at least 4")
        .contains("--max-growth needs");
  }

  private int churnOf(Path data, String maxGrowth) {
    return run(
        "bench",
        "churn",
        "--objects=20",
        "--writers=2",
        "--rate=50",
        "--progress-every=0",
        "--sample-every=0.2",
        "--seconds=0.8",
        "--warmup=0",
        "--data=" + data,
        "--max-growth=" + maxGrowth);
  }

  @Test
  void aBenchOfGrowthWritesEveryKeyOnce() {
    int code =
        run(
            "bench",
            "grow",
            "--keys",
            "1030",
            "--puts-per-request",
            "50",
            "--writers",
            "4",
            "--seconds",
            "0.2",
            "--warmup",
            "0",
            "-o",
            "json");

    assertThat(code).isZero();
    assertThat(out.toString())
        .contains("\"op\":\"load\",\"clients\":1030")
        .doesNotContain("\"errors\":1");
    out.getBuffer().setLength(0);
    assertThat(run("get", "bench/grow/", "--prefix", "--count-only", "-o", "value")).isZero();
    assertThat(out.toString().strip()).isEqualTo("1030");
  }
}
