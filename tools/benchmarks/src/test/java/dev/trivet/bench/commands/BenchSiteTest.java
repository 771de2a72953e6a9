package dev.trivet.bench.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.cli.CommandUse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BenchSiteTest {
  @TempDir private Path directory;
  private final CommandUse cli = new CommandUse();

  @Test
  void aLocalFileSystemServesEveryRowWithoutAWrongRead() {
    assertThat(bench(directory.toString(), directory.toString())).isZero();

    assertThat(cli.out().lines())
        .allMatch(line -> line.matches(".* requests/s .* p99 .*; 0 wrong reads, 0 failed requests"))
        .map(line -> line.substring(0, line.indexOf(' ')))
        .containsExactly("mixed", "page", "upload", "session", "error-log");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void badArgumentsAreExplained(@TempDir Path unrelated) {
    assertThat(bench(unrelated.toString())).isNotZero();
    assertThat(bench("--rows", "Error_Log,pages")).isNotZero();
    assertThat(bench("--clients", "0")).isNotZero();

    assertThat(String.join("\n", cli.errors()))
        .contains("does not show the files of", "'pages' is not a row", "--clients 1 to");
    assertThat(directory).isEmptyDirectory();
  }

  private int bench(String... more) {
    List<String> words = new ArrayList<>(List.of("bench", "site", directory.toString()));
    words.addAll(List.of(more));
    words.addAll(List.of("--seconds", "0.05", "--warm-up", "0.05"));
    return cli.run(words.toArray(String[]::new));
  }
}
