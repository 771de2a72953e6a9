package dev.trivet.bench.commands;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.JsonFormat;
import dev.trivet.cli.CommandUse;
import dev.trivet.proto.cli.MountBenchRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BenchMountTest {
  @TempDir private Path directory;
  private final CommandUse cli = new CommandUse();

  @Test
  void chosenRowsRunInOrderWithThoseTheyNeedAndLeaveNothing() throws IOException {
    int code =
        bench(
            "--rows",
            "rm-rf,LS-LR,read-tree,stat-read-cached,random-read-8k,create-sync-8,sqlite-wal",
            "-o",
            "json");

    assertThat(code).isZero();
    List<MountBenchRow> rows = new ArrayList<>();
    for (String line : cli.out().lines().toList()) {
      MountBenchRow.Builder row = MountBenchRow.newBuilder();
      JsonFormat.parser().merge(line, row);
      rows.add(row.build());
    }
    assertThat(rows)
        .map(MountBenchRow::getRow)
        .containsExactly(
            "seq-write",
            "random-read-8k",
            "create-sync-8",
            "untar",
            "ls-lR",
            "read-tree",
            "stat-read-cached",
            "rm-rf",
            "sqlite-wal");
    assertThat(rows)
        .allMatch(row -> row.getValue() > 0 || row.getSkipped().equals("sqlite3 is not installed"));
    assertThat(rows.get(1).getMayBeCached()).isTrue();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void logRowsReportTheLatencyOfCommitsWithTheRateOfTheOtherWrites() {
    assertThat(bench("--rows", "log-checkpoint,log-copy,log-idle")).isZero();

    String latency = " +commits: p50 [0-9.]+ ms, p99 [0-9.]+ ms\n";
    assertThat(cli.out())
        .matches(
            "seq-write .* MiB/s\nlog-idle .* commits/s%slog-copy .* MiB/s%slog-checkpoint .* pages/s%s"
                .formatted(latency, latency, latency));
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void theRowsOfNewFilesNeedNoOtherRow() {
    assertThat(bench("--rows", "stat-new,open-read-new,append-100")).isZero();

    assertThat(cli.out())
        .matches("append-100 .* writes/s\nopen-read-new .* files/s\nstat-new .* files/s\n");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void scaleComparesEachRowWithItsRateAtATenth() {
    assertThat(bench("--scale")).isZero();

    List<String> lines = cli.out().lines().toList();
    assertThat(lines).hasSize(16);
    assertThat(lines.subList(8, 16)).allMatch(line -> line.contains("times the rate at a tenth"));
    assertThat(lines.getLast()).startsWith("dir-create-remove");
  }

  @Test
  void cpuTimeIsReportedOnlyForGivenProcesses() {
    String self = Long.toString(ProcessHandle.current().pid());

    assertThat(bench("--rows", "seq-write")).isZero();
    assertThat(cli.out()).doesNotContain("CPU");
    assertThat(bench("--rows", "seq-write", "--pids", self)).isZero();
    assertThat(cli.out()).containsPattern("MiB/s +[0-9.]+ ms of CPU time each");
  }

  @Test
  void aProcessThatDoesNotExistIsRejected() {
    assertThat(bench("--rows", "seq-write", "--pids", "99999999")).isNotZero();

    assertThat(String.join("\n", cli.errors())).contains("cannot read process 99999999");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void badArgumentsAreExplained() {
    assertThat(bench("--rows", "seq")).isNotZero();
    assertThat(cli.run("bench", "mount", directory.resolve("absent").toString())).isNotZero();
    assertThat(cli.run("bench", "mount", directory.toString(), "--size", "100k")).isNotZero();

    assertThat(String.join("\n", cli.errors()))
        .contains("'seq' is not a row", "seq-write", "is not a directory", "at least 1 MiB");
  }

  private int bench(String... more) {
    List<String> words = new ArrayList<>(List.of("bench", "mount", directory.toString()));
    words.addAll(List.of("--seconds", "0.05", "--size", "10m", "--files", "30"));
    words.addAll(List.of(more));
    return cli.run(words.toArray(String[]::new));
  }
}
