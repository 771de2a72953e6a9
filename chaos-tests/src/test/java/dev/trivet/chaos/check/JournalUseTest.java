package dev.trivet.chaos.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.check.JournalUse.Observation;
import java.util.List;
import org.junit.jupiter.api.Test;

final class JournalUseTest {
  private static final Observation REPLAYED = crash("power-all-mount", 7);

  @Test
  void oneReplayForEachKindOfCrashPasses() {
    Judgement judgement = JournalUse.check(List.of(REPLAYED, crash("power-all-mount", 0)));

    assertThat(judgement.passed()).isTrue();
    assertThat(judgement.note()).contains("200 appends", "power-all-mount=7");
  }

  @Test
  void aKindOfCrashWithoutAnyReplayFails() {
    assertThat(findings(REPLAYED, crash("power-node-mount", 0)))
        .containsExactly("no entry was replayed after any power-node-mount");
  }

  @Test
  void theReplayForASnapshotDoesNotCountAsCrashRecovery() {
    assertThat(findings(new Observation(List.of("volume-snapshot"), List.of(), 100, 7, false)))
        .containsExactly("no fault crashed a mount");
  }

  @Test
  void aNodeThatStaysOutOfTheJournalFails() {
    assertThat(
            findings(
                REPLAYED, new Observation(List.of("disk-wiped"), List.of("n2"), 100, 0, false)))
        .containsExactly("[n2] appended nothing after disk-wiped");
  }

  @Test
  void aBackupThatEndsAMountFails() {
    assertThat(findings(REPLAYED, crash("volume-backup", 7)))
        .containsExactly("a database and its mount were restarted after volume-backup");
  }

  private static Observation crash(String fault, long replayedEntries) {
    return new Observation(List.of(fault), List.of(), 100, replayedEntries, true);
  }

  private static List<String> findings(Observation... observations) {
    return JournalUse.check(List.of(observations)).findings().stream().map(Finding::what).toList();
  }
}
