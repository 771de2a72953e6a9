package dev.trivet.console;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.backup.standby.StandbyClient;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.local.TestClients;
import dev.trivet.node.InProcessCluster;
import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupVerification;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.HistoryUpdate;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.standby.FollowerReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby, its promotion, and then its schedule of backups, in a browser. */
@Tag("long")
final class ConsoleStandbyIT {
  private static final String LOCATION = "sftp://backup@nas.example.com/~/<img src=x>";

  @TempDir private Path directory;

  @Test
  void aStandbyIsPromotedAndThenShowsItsOwnBackups() throws Exception {
    try (Browser browser = Browser.start(directory);
        InProcessCluster cluster = new InProcessCluster(directory, 1)) {
      cluster.awaitStart("n1");
      try (TrivetClient client = TestClients.connect(List.of(cluster.endpoint()))) {
        // The empty cluster follows its own backup.
        for (String command : List.of("backup create --no-encryption", "standby follow --once")) {
          CommandRun run =
              CommandRun.of(
                  "%s --repo %s/repo --endpoints %s --timeout 60"
                      .formatted(command, directory, cluster.endpoint())
                      .split(" "));
          assertThat(run.code()).as(run.err()).isZero();
        }
        ConsoleUser user = new ConsoleUser(browser, cluster.endpoint());
        promote(user, client);
        checkBackups(user, BackupsGrpc.newBlockingStub(client.channel()));
        assertThat(user.browserErrors()).isEmpty();
      }
    }
  }

  private static void promote(ConsoleUser user, TrivetClient client) throws Exception {
    StandbyClient standby = new StandbyClient(client);
    user.open("");
    user.sees("can be promoted", "read-only standby");
    user.checksLayout("standby-overview");
    user.click("See the details");
    standby.report(
        FollowerReport.newBuilder()
            .setLocation(LOCATION)
            .setError("cannot read " + LOCATION)
            .build());
    user.sees(
        "Lag", standby.status().getBackupId(), "The last update failed: cannot read " + LOCATION);
    user.checksLayout("standby");

    user.click("Promote");
    user.checksLayout("standby-promote");
    user.confirm("promote", "Promote");
    user.sees("Former standby");
    assertThat(user.texts("main").getFirst()).doesNotContain("read-only standby");
    assertThat(client.keys().put("key", "accepted").getHeader().getRevision())
        .isGreaterThan(1_000_000_000);
  }

  private static void checkBackups(ConsoleUser user, BackupsGrpc.BackupsBlockingStub backups)
      throws Exception {
    String id = "20260302T091407Z-0123abcd";
    user.sees("Expected daily");
    for (RunUpdate.Builder update :
        List.of(
            RunUpdate.newBuilder()
                .setSchedule(
                    BackupSchedule.newBuilder()
                        .setIntervalMillis(Duration.ofHours(6).toMillis())
                        .setVerifyIntervalMillis(Duration.ofDays(7).toMillis())
                        .setLocation(LOCATION)),
            RunUpdate.newBuilder()
                .setVerification(
                    BackupVerification.newBuilder().setError("<b>1 of 2</b> backups are damaged")),
            RunUpdate.newBuilder()
                .setHistory(
                    HistoryUpdate.newBuilder()
                        .setAdded(BackupRecord.newBuilder().setId(id).setLocation(LOCATION))))) {
      var _ = backups.updateRun(update.build());
    }
    user.sees(
        "Every 6 hours", "Every 7 days", LOCATION, "The last verification failed: <b>1 of 2</b>");
    user.checksLayout("backup-schedule");

    user.click("Restore " + id);
    user.sees("Replace SSH_KEY");
    user.checksLayout("restore-sftp");
    user.submit("Done");
    user.open("");
    user.sees("The last verification of the backups failed");
  }
}
