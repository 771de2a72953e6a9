package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.TrivetException;
import dev.trivet.node.KeyRetention;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

final class CompactionOptionsTest {
  @Test
  void theValuesMeanWhatTheyDoInEtcd() {
    assertThat(read("periodic", "2")).isEqualTo(new KeyRetention.Period(Duration.ofHours(2)));
    assertThat(read("Periodic", " 1h30m"))
        .isEqualTo(new KeyRetention.Period(Duration.ofMinutes(90)));
    assertThat(read("revision", "1000")).isEqualTo(new KeyRetention.Revisions(1000));
    assertThat(
            List.of(
                read("revision", "0"),
                read("periodic", "0s"),
                read("", ""),
                CommandLine.populateCommand(new CompactionOptions()).read()))
        .containsOnly(new KeyRetention.All());
  }

  @ParameterizedTest
  @CsvSource({
    "hourly,1",
    "periodic,-1",
    "periodic,soon",
    "periodic,9999999999999999",
    "revision,1h",
    "revision,-5",
    "revision,99999999999999999999"
  })
  void aBadValueNamesItsOption(String mode, String retention) {
    assertThatThrownBy(() -> read(mode, retention))
        .isInstanceOf(TrivetException.class)
        .hasMessageStartingWith("--auto-compaction-");
  }

  private static KeyRetention read(String mode, String retention) {
    return CommandLine.populateCommand(
            new CompactionOptions(),
            "--auto-compaction-mode",
            mode,
            "--auto-compaction-retention",
            retention)
        .read();
  }
}
