package dev.trivet.installer.commands;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.backup.BackupResult;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupStatus;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class RepositorySetupTest {
  @Test
  void aBackupThatBeganEarlierIsNotTheOneThatWasAskedFor() {
    Set<String> names = Set.of("default");

    assertThat(RepositorySetup.pending(names, status(10, 1), status(10, 11))).hasSize(1);
    assertThat(RepositorySetup.pending(names, status(10, 1), status(20, 11))).hasSize(1);
    assertThat(RepositorySetup.pending(names, status(10, 1), status(20, 21))).isEmpty();
    assertThat(RepositorySetup.pending(Set.of("nas"), status(10, 1), status(20, 21))).hasSize(1);
  }

  private static BackupStatus status(long reportedMillis, long beganMillis) {
    return BackupStatus.newBuilder()
        .setSchedule(BackupSchedule.newBuilder().setReportedMillis(reportedMillis))
        .setLast(BackupResult.newBuilder().setBeganMillis(beganMillis))
        .build();
  }
}
