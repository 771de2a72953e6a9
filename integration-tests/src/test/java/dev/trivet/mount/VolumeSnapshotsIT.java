package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.driver.docker.VolumePlugin;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.CommandRun;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.LookupRequest;
import dev.trivet.proto.api.ReadFileRequest;
import dev.trivet.proto.api.VolumesGrpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots, clones and rollbacks through the command line, real mounts and the driver. */
@Timeout(value = 480, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class VolumeSnapshotsIT {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final int MIB = 1 << 20;

  /** Prints the digest of every file, and the metadata of every name. */
  private static final String LISTING =
      "find . -type f -exec sha256sum {} + | sort; find . -printf '%p %y %m %U %n %s %T@ %l\\n' | sort";

  /** Each transaction keeps the sum of the balances at 0, and is printed once it has committed. */
  private static final String TRANSFER =
      "BEGIN; UPDATE account SET balance = balance + (id % 2) * 2 - 1, pad = randomblob(900);"
          + " INSERT INTO transfer DEFAULT VALUES; COMMIT; SELECT max(id) FROM transfer;";

  @TempDir static Path directory;
  static LocalCluster cluster;
  static TrivetClient client;

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    cluster = LocalCluster.at(directory.resolve("cluster"), 1, List.of());
    cluster.startAll();
    cluster.awaitReady(LIMIT);
    client = TrivetClient.builder(cluster.endpoints()).deadline(LIMIT).connect();
  }

  @AfterAll
  static void stop() {
    TestClients.close(client, cluster);
  }

  @Test
  void aSnapshotSurvivesTheLossOfAllFilesAndARollbackBringsThemBack() throws Exception {
    trivet("volume create site");
    String before;
    try (VolumeMount site = mount("site")) {
      shell(
          site,
          "mkdir d; head -c 4M /dev/urandom > d/big; echo one > small; ln small hard; ln -s d soft;"
              + " truncate -s 2M sparse; chown 12 small; sync .");
      before = shell(site, LISTING);
      trivet("volume snapshot create site good");
      shell(site, "echo two >> small; rm -r ./*; echo new > new; sync .");

      Path old = directory.resolve("old");
      try (MountProcess snapshot =
          MountProcess.start(cluster, "site@good", old, directory.resolve("mount.log"))) {
        snapshot.awaitMounted();
        assertThat(shell(old, LISTING)).isEqualTo(before);
        assertThat(Files.getFileStore(old).getTotalSpace()).isPositive();
        assertThatThrownBy(() -> Files.writeString(old.resolve("small"), "x"))
            .hasMessageContaining("Read-only file system");
        assertThat(snapshot.stop()).isZero();
      }
      assertThat(readWithoutSession("site@good", "small")).isEqualTo("one\n");
      assertThat(readWithoutSession("site", "new")).isEqualTo("new\n");
      await().atMost(LIMIT).until(() -> client.volumes().get("site").getSnapshotBytes() >= 4 * MIB);
      assertThat(trivet("volume inspect site")).containsPattern("4 live, 419\\d{4} in snapshots");
    }

    assertThat(trivet("volume rollback site@good")).contains("site@before-rollback-2");

    try (VolumeMount site = mount("site")) {
      assertThat(shell(site, LISTING)).isEqualTo(before);
    }
    assertThat(readWithoutSession("site@before-rollback-2", "new")).isEqualTo("new\n");
  }

  @Test
  void aCloneAndASnapshotMountOutliveTheirVolume() throws Exception {
    trivet("volume create source");
    String before;
    try (VolumeMount source = mount("source")) {
      shell(source, "head -c 1M /dev/urandom > file; sync .");
      before = shell(source, LISTING);
    }
    try (VolumeMount frozen = mount("source@now")) {
      trivet("volume clone source copy");
      trivet("volume rm --purge source");

      try (VolumeMount copy = mount("copy")) {
        assertThat(shell(copy, LISTING)).isEqualTo(before);
        shell(copy, "echo changed > file; sync .");
      }
      assertThat(shell(frozen, "df . > /dev/null && { " + LISTING + "; }")).isEqualTo(before);
    }
  }

  @Test
  void clonesOfADatabaseUnderLoadAreConsistentAndHoldEveryCommit() throws Exception {
    String sqlite = ForeignProgram.SQLITE.require() + " db ";
    Path commits = directory.resolve("commits");
    trivet("volume create db");
    try (VolumeMount db = mount("db")) {
      shell(
          db,
          sqlite
              + "'PRAGMA journal_mode = WAL; CREATE TABLE transfer (id INTEGER PRIMARY KEY);"
              + " CREATE TABLE account AS SELECT value id, 0 balance, 0 pad FROM generate_series(1, 200)'");
      // A new process for each transaction, so that checkpoints are as frequent as commits.
      String loop = "while [ ! -e stop ]; do " + sqlite + "'" + TRANSFER + "' || exit; done";
      Process load = start(db.mountpoint(), loop).redirectOutput(commits.toFile()).start();
      try {
        for (int i = 1; i <= 5; i++) {
          int committed = awaitMoreLines(commits);
          trivet("volume clone db db-" + i);
          try (VolumeMount clone = mount("db-" + i)) {
            String checks =
                "'PRAGMA integrity_check; SELECT sum(balance), max(balance) = min(abs(balance)),"
                    + " max(balance) = (SELECT count(*) FROM transfer), max(balance) >= "
                    + committed
                    + " FROM account'";
            assertThat(shell(clone, sqlite + checks)).isEqualTo("ok\n0|1|1|1");
          }
        }
      } finally {
        Files.createFile(db.mountpoint().resolve("stop"));
        assertThat(load.waitFor()).isZero();
      }
    }
  }

  @Test
  void theDriverClonesASnapshotAndTheLeaderRunsItsSchedule() throws Exception {
    trivet("volume create production");
    try (VolumeMount production = mount("production")) {
      shell(production, "echo rows > table; sync .");
      trivet("volume snapshot create production@nightly");
    }
    Path socket = directory.resolve("driver.sock");
    String create =
        ForeignProgram.CURL.require()
            + " -s --unix-socket "
            + socket
            + " http://localhost/VolumeDriver.Create -d"
            + " '{\"Name\":\"staging\",\"Opts\":{\"from\":\"production@nightly\",\"snapshots\":\"daily=7,monthly=12\"}}'";
    TrivetClient driversClient = TestClients.connect(cluster.endpoints());
    try (VolumePlugin _ =
        VolumePlugin.start(
            new DriverPaths(socket, directory.resolve("driver")),
            driversClient,
            LostServers.DEFAULT_LIMIT,
            false)) {
      assertThat(shell(directory, create)).containsPattern("\"Err\": ?\"\"");
      trivet("volume snapshot rm production@nightly");
      assertThat(shell(directory, create))
          .as("on a second server")
          .containsPattern("\"Err\": ?\"\"");
    }

    assertThat(readWithoutSession("staging", "table")).isEqualTo("rows\n");
    await().atMost(LIMIT).until(() -> trivet("volume snapshot ls staging").contains("@daily-"));
    assertThat(trivet("volume inspect staging"))
        .contains("schedule daily=7,monthly=12", "clone of: production@nightly");
  }

  private static int awaitMoreLines(Path file) throws IOException {
    int before = Files.readAllLines(file).size();
    return await().atMost(LIMIT).until(() -> Files.readAllLines(file).size(), now -> now > before);
  }

  private static String readWithoutSession(String volume, String name) {
    VolumesGrpc.VolumesBlockingStub files = VolumesGrpc.newBlockingStub(client.channel());
    LookupRequest.Builder lookup =
        LookupRequest.newBuilder().setParent(1).setName(ByteString.copyFromUtf8(name));
    long inode = files.lookup(lookup.setVolume(volume).build()).getAttributes().getInode();
    ReadFileRequest.Builder read = ReadFileRequest.newBuilder().setInode(inode).setLength(MIB);
    return files.readRange(read.setVolume(volume).build()).getData().toStringUtf8();
  }

  private static VolumeMount mount(String name) throws IOException {
    return VolumeMount.openInProcess(
        client, name, Files.createDirectories(directory.resolve(name)), "test");
  }

  private static String trivet(String command) {
    List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
    arguments.add("--endpoints=" + String.join(",", cluster.endpoints()));
    CommandRun run = CommandRun.of(arguments.toArray(String[]::new));
    assertThat(run.code()).as("%s: %s", command, run).isZero();
    return run.out() + run.err();
  }

  private static String shell(VolumeMount mount, String script) throws Exception {
    return shell(mount.mountpoint(), script);
  }

  private static String shell(Path in, String script) throws Exception {
    Process process = start(in, script).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    assertThat(process.waitFor()).as("%s: %s", script, output).isZero();
    return output;
  }

  /**
   * The shell changes directory itself: this process serves the mount, and waits while it forks.
   */
  private static ProcessBuilder start(Path in, String script) {
    return new ProcessBuilder("/bin/sh", "-ec", "cd \"$0\"; " + script, in.toString())
        .redirectErrorStream(true);
  }
}
