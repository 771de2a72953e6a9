package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.HistoryUpdate;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.log.Command;
import dev.trivet.state.backup.BackupHistory;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.cluster.FeatureLevel;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupHistoryTest {
  private final ObjectMachine machine;

  BackupHistoryTest(@TempDir Path directory) {
    machine = new ObjectMachine(directory);
    machine.accept(FeatureLevel.raiseTo(FeatureLevel.BOUNDED_COMMANDS).toBuilder());
  }

  @AfterEach
  void close() {
    machine.close();
  }

  @Test
  void onlyTheNewestHundredBackupsAreKept() {
    for (int number = 1; number <= 102; number++) {
      machine.accept(add(record(number)));
    }
    machine.accept(add(record(102)));

    assertThat(machine.read(BackupHistory::all))
        .map(BackupRecord::getId)
        .hasSize(100)
        .startsWith(id(102), id(101))
        .endsWith(id(3));
  }

  @Test
  void aPrunedBackupIsNoLongerTheLastSuccess() {
    machine.accept(add(record(1)));
    machine.accept(add(record(2).setIsIncomplete(true)));
    machine.accept(add(record(3)));
    for (RunUpdate.Step step : List.of(RunUpdate.Step.RENEW, RunUpdate.Step.END)) {
      RunUpdate.Builder update = RunUpdate.newBuilder().setRun(1).setStep(step);
      update.getResultBuilder().setBackupId(id(3));
      machine.accept(Command.newBuilder().setBackupRun(update));
    }

    machine.accept(command(HistoryUpdate.newBuilder().addRemovedIds(id(3))));
    assertThat(machine.read(BackupRuns::status).getLastSuccess().getBackupId()).isEqualTo(id(1));

    machine.accept(command(HistoryUpdate.newBuilder().addRemovedIds(id(1)).addRemovedIds("")));
    assertThat(machine.read(BackupRuns::status).hasLastSuccess()).isFalse();
    assertThat(machine.read(BackupHistory::all)).map(BackupRecord::getId).containsExactly(id(2));
  }

  @Test
  void fromLevelNineOnTheLogOrdersTheHistory() {
    machine.accept(add(record(1).setTakenMillis(Long.MAX_VALUE)));
    machine.millis++;
    machine.accept(add(record(2)));
    assertThat(machine.read(BackupHistory::all)).map(BackupRecord::getId).startsWith(id(1));

    machine.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_6).toBuilder());

    assertThat(machine.read(BackupHistory::all)).map(BackupRecord::getId).startsWith(id(2));
  }

  @Test
  void anUpdateBeyondTheLimitsChangesNothing() {
    machine.accept(add(record(1)));

    List<Command.Builder> invalid =
        List.of(
            add(record(2).setId("x; reboot")),
            add(record(2).setLocation("x".repeat(32 << 10))),
            command(HistoryUpdate.newBuilder().addAllRemovedIds(Collections.nCopies(129, id(1)))));

    assertThat(invalid)
        .map(machine::apply)
        .map(ObjectMachine::error)
        .containsOnly("INVALID_ARGUMENT");
    assertThat(machine.read(BackupHistory::all)).map(BackupRecord::getId).containsExactly(id(1));
  }

  private static String id(int number) {
    return "20260302T091407Z-%08x".formatted(number);
  }

  private static BackupRecord.Builder record(int number) {
    return BackupRecord.newBuilder().setId(id(number)).setTakenMillis(number);
  }

  private static Command.Builder add(BackupRecord.Builder record) {
    return command(HistoryUpdate.newBuilder().setAdded(record));
  }

  private static Command.Builder command(HistoryUpdate.Builder update) {
    return Command.newBuilder().setBackupRun(RunUpdate.newBuilder().setHistory(update));
  }
}
