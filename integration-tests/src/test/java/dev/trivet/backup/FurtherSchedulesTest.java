package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.console.Finding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two schedules in one process, as the service of {@code trivet swarm backup} runs them. */
@Tag("system")
final class FurtherSchedulesTest {
  private static final String KEY = "the key of the second repository";

  @TempDir private Path directory;

  @Test
  void theLossOfEitherRepositoryIsAFindingThatNamesItAndTheOtherGoesOn() throws Exception {
    Path first = directory.resolve("first");
    Path second = directory.resolve("second");
    Path further =
        Files.writeString(
            directory.resolve("further.json"),
            """
            {"schedules": {"nas": {"files": {"repo-key-file": "%s"},
              "arguments": ["backup", "create", "--every=1h", "--keep-last=1", "--repo=%s"]}}}
            """
                .formatted(KEY, second));
    String both =
        "backup create --every 1h --no-encryption --repo %s --further-schedules %s"
            .formatted(first, further);
    try (BackupNode node = new BackupNode(directory.resolve("node"))) {
      node.importFiles("volume", "file", "text");
      ScheduledBackupTest.runOneRound(node, both);
      assertThat(failures(node)).isEmpty();
      assertThat(node.run("cluster status")).contains("backup schedule nas: " + second);

      Files.move(second, directory.resolve("away"));
      ScheduledBackupTest.runOneRound(node, both);
      assertThat(failures(node))
          .containsExactly("The last backup failed (schedule nas, " + second + ")");
      assertThat(TestCluster.files(first.resolve("backups"))).hasSize(2);

      Files.move(directory.resolve("away"), second);
      Files.move(first, directory.resolve("away"));
      ScheduledBackupTest.runOneRound(node, both);
      assertThat(failures(node))
          .containsExactly("The last backup failed (schedule default, " + first + ")");
      assertThat(node.run("cluster status")).contains("is gone with its backups");
      assertThat(TestCluster.files(second.resolve("backups")))
          .as("by its own retention")
          .hasSize(1);

      String old =
          " --repo "
              + second
              + " --repo-key-file "
              + Files.writeString(directory.resolve("old"), KEY);
      Path next = Files.writeString(directory.resolve("next"), "the key that follows it");
      for (int run = 0; run < 2; run++) {
        var _ = TestCluster.succeeded(TestCluster.offline("backup change-key " + next + old));
      }
      assertThat(TestCluster.offline("backup ls" + old).err()).contains("key has been changed");
      var _ =
          node.run(
              "backup restore --volume volume --as back --repo "
                  + second
                  + " --repo-key-file "
                  + next);
      assertThat(node.files("back")).containsEntry("file", "text");
    }
  }

  @Test
  void anExpectationKeepsTheIntervalThatIsLeftOut() throws Exception {
    try (BackupNode node = new BackupNode(directory.resolve("node"))) {
      var _ = node.run("backup expect --every 1h --verify-every 7d");
      var _ = node.run("backup expect --every 2h");

      assertThat(node.client.cluster().status().getBackup().getSchedule())
          .returns(Duration.ofHours(2).toMillis(), BackupSchedule::getIntervalMillis)
          .returns(Duration.ofDays(7).toMillis(), BackupSchedule::getVerifyIntervalMillis);
    }
  }

  private static List<String> failures(BackupNode node) {
    return node.client.cluster().status().getVerdict().getFindingsList().stream()
        .filter(finding -> finding.getKind() == Finding.Kind.BACKUP_FAILED)
        .map(Finding::getText)
        .toList();
  }
}
