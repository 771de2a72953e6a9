package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.PATIENCE;
import static dev.trivet.backup.TestCluster.files;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.backup.standby.StandbyClient;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.MountProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backs up PostgreSQL under load over OpenSSH to a standby of one node, destroys the primary
 * cluster and the repository's server, and starts the database on the promoted standby. It prints
 * how long that took.
 */
@Tag("exclusive")
@Tag("long")
@Timeout(1500)
final class StandbyDrillIT {
  @TempDir private Path directory;
  private long committed;

  @Test
  void theDatabaseStartsOnThePromotedStandby() throws Exception {
    Assumptions.assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    var _ = ForeignProgram.PSQL.require();
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path key = Files.writeString(directory.resolve("key"), "the key of the standby drill\n");
    try (TestCluster standby = new TestCluster(directory.resolve("standby"), 1)) {
      Process follower;
      try (OpenSshServer ssh = new OpenSshServer(directory.resolve("ssh"));
          TestCluster primary = new TestCluster(directory.resolve("primary"), 3)) {
        follower =
            followUnderLoad(
                primary.ready(), standby.ready(), ssh.repo() + " --repo-key-file " + key);
      }
      assertThat(
              new ProcessBuilder("rm", "-r", "primary", "ssh/repo")
                  .directory(directory.toFile())
                  .start()
                  .waitFor())
          .isZero();
      List<Path> before = extents(standby);

      long began = System.nanoTime();
      var _ = standby.run("standby promote");
      long promoted = System.nanoTime();

      assertThat(extents(standby)).isNotEmpty().isSubsetOf(before);
      try (Postgres postgres = new Postgres(standby, "db", directory.resolve("second"))) {
        postgres.start();
        System.out.printf(
            "promotion: %d ms; mount and recovery of PostgreSQL: %d ms%n",
            (promoted - began) / 1_000_000, (System.nanoTime() - promoted) / 1_000_000);
        postgres.assertConsistent();
        long recovered = postgres.transactions();
        assertThat(recovered).isGreaterThanOrEqualTo(committed);
        var _ = postgres.startPgbench();
        await().atMost(PATIENCE).until(() -> postgres.transactions() > recovered);
      }
      standby.awaitSuccess(follower);
      var _ = standby.run("scrub start --wait");
    }
  }

  /** Returns the follower, which is still running. */
  private Process followUnderLoad(TestCluster primary, TestCluster standby, String repo)
      throws Exception {
    var _ = primary.run("volume create db");
    try (Postgres postgres = new Postgres(primary, "db", directory.resolve("first"))) {
      postgres.create();
      var _ = postgres.startPgbench();
      await().atMost(PATIENCE).until(() -> postgres.transactions() >= 50);
      String first = primary.run("backup create --no-encryption -o value" + repo);
      assertThat(standby.run("standby follow --once -o value" + repo)).isEqualTo(first);

      for (int i = 0; i < 8; i++) {
        primary.putBlob("files", "blob-" + i, 1 << 20);
      }
      var _ = primary.run("backup create --no-encryption" + repo);
      killDuringUpdate(standby, repo);
      assertThat(heldBy(standby)).isEqualTo(first);
      assertThat(standby.run("bucket ls -o value")).isEmpty();
      try (Postgres reader = new Postgres(standby, "db", directory.resolve("reader"))) {
        assertThat(reader.volume().resolve("data/PG_VERSION")).hasContent("15");
        assertThatThrownBy(() -> Files.createFile(reader.volume().resolve("file")))
            .hasMessageContaining("Read-only");
      }

      Process follower = standby.start("standby follow --every 1s" + repo);
      committed = postgres.transactions();
      String last = primary.run("backup create --no-encryption -o value --keep 1" + repo);
      await().atMost(PATIENCE).until(() -> heldBy(standby).equals(last));
      assertThat(standby.digests("files")).isEqualTo(primary.digests("files"));
      return follower;
    }
  }

  /** Kills both the follower and the standby's node. */
  private static void killDuringUpdate(TestCluster standby, String repo) throws Exception {
    int before = extents(standby).size();
    Process follower = standby.start("standby follow --repo-bandwidth 500k" + repo);
    await().atMost(PATIENCE).until(() -> extents(standby).size() > before);
    follower.destroyForcibly().waitFor();
    standby.nodes.start(standby.killLeader());
    var _ = standby.ready();
  }

  private static String heldBy(TestCluster standby) {
    return new StandbyClient(standby.client).status().getBackupId();
  }

  private static List<Path> extents(TestCluster cluster) {
    return files(cluster.nodes.nodes().getFirst().directory().resolve("extents"));
  }
}
