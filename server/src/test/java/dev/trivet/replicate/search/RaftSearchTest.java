package dev.trivet.replicate.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.testing.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The seeded search of the Raft code. A failure leaves its evidence in target/raft-search. */
final class RaftSearchTest {
  private static final Path DIRECTORY = Path.of("target/raft-search");

  @Test
  @Tag("slow")
  void aMinuteOfSeedsBreaksNoRuleOfRaft() throws Throwable {
    assertThat(RaftSearch.run(DIRECTORY, Seeds.first(), Duration.ofMinutes(1))).isPositive();
  }

  @Test
  @Tag("long")
  @Timeout(value = 1, unit = TimeUnit.DAYS)
  void manySeedsBreakNoRuleOfRaft() throws Throwable {
    assertThat(
            RaftSearch.run(
                DIRECTORY,
                Seeds.first(),
                Duration.ofMinutes(Long.getLong("trivet.search.minutes", 30))))
        .isPositive();
  }
}
