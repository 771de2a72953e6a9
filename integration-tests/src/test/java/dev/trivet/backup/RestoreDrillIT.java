package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.PATIENCE;
import static dev.trivet.backup.TestCluster.files;
import static dev.trivet.backup.TestCluster.offline;
import static dev.trivet.backup.TestCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.MountProcess;
import dev.trivet.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backs up three nodes under PostgreSQL and pgbench to a directory and to S3, destroys them, and
 * restores. A backup, a prune, a restore and two leaders are killed halfway.
 */
@Tag("exclusive")
@Timeout(1500)
@Tag("long")
final class RestoreDrillIT {
  private static final int BLOBS = 40;
  private static final int LEFTOVERS = 20_000;

  @TempDir private Path directory;
  private String local = "";
  private String keys = "";
  private Map<String, String> blobs = Map.of();
  private byte[] file = {};
  private long committed;

  @Test
  void aDatabaseUnderLoadIsRestoredAfterAllNodesAreLost() throws Exception {
    Assumptions.assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    var _ = ForeignProgram.PSQL.require();
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path key = Files.writeString(directory.resolve("key"), "the key of the restore drill\n");
    local = "--repo " + directory.resolve("repo") + " --repo-key-file " + key;

    try (S3Server s3 = S3Server.start(directory.resolve("s3"))) {
      try (TestCluster old = new TestCluster(directory.resolve("old"), 3)) {
        backUpUnderLoad(old.ready(), s3);
      }
      assertThat(
              new ProcessBuilder("rm", "-r", directory.resolve("old").toString()).start().waitFor())
          .isZero();

      try (TestCluster fresh = new TestCluster(directory.resolve("new"), 3)) {
        restoreWithFaults(fresh.ready());
        assertThat(fresh.run("get --prefix drill/ -o json")).endsWith(keys);
        assertRestored(fresh, "db", "files");

        var _ = fresh.run("backup restore --volume db --as db-s3 " + s3.repo("drill"));
        var _ = fresh.run("backup restore --bucket files --as files-s3 " + s3.repo("drill"));
        assertRestored(fresh, "db-s3", "files-s3");
      }
    }
  }

  private void backUpUnderLoad(TestCluster cluster, S3Server s3) throws Exception {
    var _ = cluster.run("volume create db");
    try (Postgres postgres = new Postgres(cluster, "db", directory.resolve("first"))) {
      fill(cluster, postgres);
      Process pgbench = postgres.startPgbench();
      await().atMost(PATIENCE).until(() -> postgres.transactions() >= 50);

      Map<Path, Object> sentByKilled = killBackup(cluster);
      backUpWhileTheLeaderDies(cluster);
      assertThat(inodes(List.copyOf(sentByKilled.keySet())))
          .as("not sent again")
          .isEqualTo(sentByKilled);
      var _ = cluster.run("blob rm files/only-in-the-first-backup");
      blobs = cluster.digests("files");

      committed = postgres.transactions();
      String second = cluster.run("backup create --no-encryption -o value " + local);
      var _ = cluster.run("backup create --no-encryption " + s3.repo("drill"));
      await().atMost(PATIENCE).until(() -> postgres.transactions() > committed);
      assertThat(pgbench.isAlive()).as("pgbench ran throughout").isTrue();
      killPrune(cluster, second);
    }
  }

  private void fill(TestCluster cluster, Postgres postgres) throws Exception {
    postgres.create();
    file = new byte[5 << 20];
    new Random(1).nextBytes(file);
    Files.write(
        postgres.volume().resolve("file"),
        file,
        StandardOpenOption.CREATE,
        StandardOpenOption.SYNC);
    for (int i = 0; i < BLOBS; i++) {
      cluster.putBlob("files", "blob-" + i, i * i * 200);
      var _ = cluster.client.keys().put("drill/" + i % 30, "value " + i);
    }
    cluster.putBlob("files", "only-in-the-first-backup", 100_000);
    String listed = cluster.run("get --prefix drill/ -o json");
    keys = listed.substring(listed.indexOf("\"kvs\""));
  }

  /** Returns the data files that the backup had stored. */
  private Map<Path, Object> killBackup(TestCluster cluster) throws Exception {
    Process backup = cluster.start("backup create --no-encryption --repo-bandwidth 2m " + local);
    await().atMost(PATIENCE).until(() -> !files(directory.resolve("repo/data")).isEmpty());
    backup.destroyForcibly().waitFor();
    assertThat(succeeded(offline("backup ls -o value " + local))).isEmpty();
    return inodes(files(directory.resolve("repo/data")));
  }

  private void backUpWhileTheLeaderDies(TestCluster cluster) throws Exception {
    int before = files(directory.resolve("repo/data")).size();
    Process backup = cluster.start("backup create --no-encryption --repo-bandwidth 2m " + local);
    await().atMost(PATIENCE).until(() -> files(directory.resolve("repo/data")).size() > before);
    NodeProcess leader = cluster.killLeader();
    assertThat(files(directory.resolve("repo/backups"))).as("killed halfway").isEmpty();
    cluster.nodes.start(leader);
    cluster.awaitSuccess(backup);
  }

  /** Leftovers, as of many interrupted backups, keep the prune busy until it is killed. */
  private void killPrune(TestCluster cluster, String kept) throws Exception {
    Path leftovers = Files.createDirectories(directory.resolve("repo/data/00"));
    for (int i = 0; i < LEFTOVERS; i++) {
      Files.createFile(leftovers.resolve("%032x.0".formatted(i)));
    }
    List<Path> sample =
        files(leftovers).stream().filter(path -> path.hashCode() % 100 == 0).toList();
    Process prune = cluster.startOffline("backup prune --keep 1 " + local);
    await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> !sample.stream().allMatch(Files::exists));
    prune.destroyForcibly().waitFor();

    assertThat(succeeded(offline("backup verify -o value " + local))).isEqualTo(kept);
    var _ = succeeded(offline("backup prune --repo-lock-wait 0 " + local));
    assertThat(files(leftovers)).noneMatch(path -> path.toString().contains("00000000"));
  }

  private void restoreWithFaults(TestCluster cluster) throws Exception {
    Path extents = cluster.nodes.nodes().getFirst().directory().resolve("extents");
    Process killed = cluster.start("backup restore --repo-bandwidth 1m " + local);
    await().atMost(PATIENCE).until(() -> files(extents).size() >= 2);
    killed.destroyForcibly().waitFor();
    assertThat(cluster.client.volumes().list()).isEmpty();

    int before = files(extents).size();
    Process restore = cluster.start("backup restore --repo-bandwidth 2m " + local);
    await().atMost(PATIENCE).until(() -> files(extents).size() > before);
    NodeProcess leader = cluster.killLeader();
    assertThat(restore.isAlive()).as("killed halfway").isTrue();
    cluster.nodes.start(leader);
    cluster.awaitSuccess(restore);
  }

  private void assertRestored(TestCluster cluster, String volume, String bucket) throws Exception {
    assertThat(cluster.digests(bucket)).hasSize(BLOBS).isEqualTo(blobs);
    try (Postgres postgres = new Postgres(cluster, volume, directory.resolve(volume))) {
      assertThat(postgres.volume().resolve("file")).hasBinaryContent(file);
      postgres.start();
      postgres.assertConsistent();
      assertThat(postgres.transactions()).isGreaterThanOrEqualTo(committed);
    }
  }

  private static Map<Path, Object> inodes(List<Path> files) throws IOException {
    Map<Path, Object> inodes = new HashMap<>();
    for (Path path : files) {
      inodes.put(path, Files.getAttribute(path, "unix:ino"));
    }
    return inodes;
  }
}
