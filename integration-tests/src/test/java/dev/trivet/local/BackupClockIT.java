package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups of a node whose wall clock is wrong, and is then corrected. */
@Tag("system")
final class BackupClockIT {
  private static final Duration MONTH = Duration.ofDays(30);

  @TempDir private Path directory;

  @Test
  void restoresPrunesAndStandbysTakeTheBackupThatWasMadeLast() throws Exception {
    WallClock clock = WallClock.in(directory, "primary");
    // The log's time then stays a month ahead.
    clock.set(MONTH);
    try (LocalCluster primary = start("primary", clock.prefix());
        LocalCluster standby = start("standby", List.of())) {
      primary.awaitReady(Duration.ofMinutes(2));
      standby.awaitReady(Duration.ofMinutes(2));
      var _ = run(primary, "volume create db");
      String monday = save(primary, "monday", "");
      clock.set(Duration.ZERO);
      assertThat(follow(standby)).isEqualTo("monday");
      assertThat(run(primary, "cluster status")).contains("backup is dated 29 days ahead");
      assertThat(run(standby, "cluster status")).contains("data is dated 29 days ahead");

      String tuesday = save(primary, "tuesday", "");
      assertThat(restored(primary)).isEqualTo("tuesday");
      assertThat(follow(standby)).isEqualTo("tuesday");
      assertThat(run(primary, "cluster status") + run(standby, "cluster status"))
          .doesNotContain("is dated", "days old");

      clock.set(MONTH.negated());
      String wednesday = save(primary, "wednesday", "");
      clock.set(Duration.ZERO);
      assertThat(restored(primary)).isEqualTo("wednesday");
      assertThat(follow(standby)).isEqualTo("wednesday");
      assertThat(backups().lines()).containsExactly(monday, tuesday, wednesday);

      String thursday = save(primary, "thursday", " --keep-last 1");
      assertThat(backups()).isEqualTo(thursday);
      assertThat(follow(standby)).isEqualTo("thursday");

      clock.set(Duration.ofDays(2));
      assertThat(run(primary, "cluster status")).contains("last complete backup is 2 days old");
    }
  }

  private LocalCluster start(String name, List<String> prefix) throws Exception {
    NodeProcess node =
        new NodeProcess(name, directory.resolve(name), NodeProcess.Addresses.free(), prefix);
    LocalCluster cluster = LocalCluster.of(List.of(node), List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    return cluster;
  }

  private String save(LocalCluster primary, String day, String options) throws Exception {
    Path file = Files.writeString(directory.resolve("day"), day);
    var _ = run(primary, "volume files cp " + file + " db:/day");
    var _ = run(primary, "put day " + day);
    return run(primary, "backup create --no-encryption -o value" + repo() + options);
  }

  private String restored(LocalCluster primary) throws Exception {
    Path target = Files.createTempDirectory(directory, "restored");
    var _ = run(primary, "backup restore --volume db --path day --to " + target + repo());
    return Files.readString(target.resolve("day"));
  }

  private String follow(LocalCluster standby) {
    var _ = run(standby, "standby follow --once" + repo());
    return run(standby, "get day -o value");
  }

  private String backups() {
    return run("backup ls -o value" + repo());
  }

  private String repo() {
    return " --repo " + directory.resolve("repo");
  }

  private static String run(LocalCluster cluster, String command) {
    return run(command + " --timeout 120 --endpoints " + cluster.endpoints().getFirst());
  }

  private static String run(String command) {
    CommandRun run = CommandRun.of(command.split(" ", -1));
    assertThat(run.code()).as(run.toString()).isZero();
    return run.out().strip();
  }
}
