package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.state.cluster.FeatureLevel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link LargeCommands} in a process whose heap is smaller than the data that they cover. */
@Tag("long")
final class SmallHeapIT {
  /** Less than any of the large cases needs if it does all its work in one command. */
  private static final long MAX_ROWS = 70_000;

  private static final long SEED = Long.getLong("trivet.seed", 1);

  @TempDir Path directory;

  @Test
  void theEntryThatEndedNodesOfLevelTwoIsAppliedOrRolledBack() throws Exception {
    Map<String, Long> rows = run(FeatureLevel.EXTENDED_STORAGE);

    assertThat(rows).containsOnlyKeys("rejected-truncation", "truncation");
    assertThat(rows.values()).allMatch(count -> count > MAX_ROWS);
  }

  @Test
  void noCommandOfLevelThreeExceedsTheLimitOnRows() throws Exception {
    Map<String, Long> rows = run(FeatureLevel.BOUNDED_COMMANDS);

    assertThat(rows)
        .hasSize(18)
        .allSatisfy((name, count) -> assertThat(count).as(name).isBetween(1L, MAX_ROWS));
  }

  /** For each case, the most rows that one entry touched. */
  private Map<String, Long> run(int level) throws Exception {
    Path output = directory.resolve("output");
    Path errors = directory.resolve("errors");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                LargeCommands.HEAP,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                LargeCommands.class.getName(),
                directory.resolve("store").toString(),
                Integer.toString(level),
                Long.toString(SEED))
            .redirectOutput(output.toFile())
            .redirectError(errors.toFile())
            .start();
    try {
      assertThat(process.waitFor(10, TimeUnit.MINUTES)).as("the program has ended").isTrue();
    } finally {
      process.destroyForcibly();
    }
    assertThat(process.exitValue())
        .as("seed %d: %s%s", SEED, Files.readString(output), Files.readString(errors))
        .isZero();

    Map<String, Long> rows = new LinkedHashMap<>();
    for (String line : Files.readAllLines(output)) {
      if (line.matches("[a-z-]+ \\d+")) {
        String[] fields = line.split(" ", 2);
        rows.put(fields[0], Long.parseLong(fields[1]));
      }
    }
    System.out.println("rows touched at level " + level + ": " + rows);
    return rows;
  }
}
