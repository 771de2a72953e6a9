package dev.trivet.api.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.console.Finding;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BackupSitesTest {
  /** Each backup is its kind and its age in days. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          own:0 own:1        | The backups are only on the cluster's own servers
          own:0 away:8       |
          own:0 away:9       | The backups of the last 9 days are only on the cluster's own servers
          incomplete:0 own:1 | The backups are only on the cluster's own servers
          incomplete:0       |
          directory:0        | The backups may be only on the cluster's own servers
          directory:0 away:1 |
          s3:0               |
          """)
  void aRecentCompleteBackupMustBeElsewhere(String history, String expected) {
    Optional<Finding> finding =
        BackupSites.finding(
            Stream.of(history.split(" ", -1)).map(BackupSitesTest::backup).toList());

    assertThat(finding.map(Finding::getText)).isEqualTo(Optional.ofNullable(expected));
  }

  private static BackupRecord backup(String description) {
    String[] parts = description.split(":", -1);
    BackupRecord.Builder backup =
        BackupRecord.newBuilder()
            .setLocation("/backups")
            .setRecordedMillis(Duration.ofDays(100 - Long.parseLong(parts[1])).toMillis());
    return switch (parts[0]) {
      case "own" -> backup.setSite(BackupRecord.Site.OWN_SERVERS).build();
      case "away" -> backup.setSite(BackupRecord.Site.ELSEWHERE).build();
      case "incomplete" ->
          backup.setSite(BackupRecord.Site.ELSEWHERE).setIsIncomplete(true).build();
      case "s3" -> backup.setLocation("s3://backups/").build();
      default -> backup.build();
    };
  }
}
