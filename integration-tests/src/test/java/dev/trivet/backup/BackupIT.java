package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.PATIENCE;
import static dev.trivet.backup.TestCluster.files;
import static dev.trivet.backup.TestCluster.offline;
import static dev.trivet.backup.TestCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.util.JsonFormat;
import dev.trivet.backup.TestCluster.Result;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.TestDistribution;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The backup commands against single nodes. */
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class BackupIT {
  private static final Pattern BLOCK = Pattern.compile("(?s)```sh\\n(.*?)```");
  private static final String EXAMPLE_ENDPOINT = "https://s3.example.com";

  private final Path directory;
  private final TestCluster source;

  BackupIT(@TempDir Path directory) throws Exception {
    this.directory = directory;
    Path secret = Files.writeString(directory.resolve("secret"), "the secret of the first cluster");
    this.source =
        new TestCluster(directory.resolve("source"), 1, "--access-key-secret", secret.toString());
  }

  @BeforeAll
  void fill() throws Exception {
    Path files =
        BackupNode.tar(directory, List.of(Map.entry(new TarArchiveEntry("conf/app.ini"), "on")));
    var _ = source.ready().run("volume import db " + files);
    var _ = source.run("put greeting hello");
    source.putBlob("uploads", "large", 9 << 20);
    source.putBlob("uploads", "small", 100);
    source.putBlob("uploads", "empty", 0);
  }

  @AfterAll
  void stop() {
    source.close();
  }

  @Test
  void aSecondBackupSendsOnlyWhatHasChanged() throws Exception {
    String repo = "--repo " + directory.resolve("incremental");
    BackupSummary first = create(repo);
    source.putBlob("added", "blob", 200_000);

    BackupSummary second = create(repo);

    assertThat(first.getSentBytes()).isGreaterThan(9 << 20);
    assertThat(second.getSentBytes()).isBetween(200_000L, 210_000L);
    assertThat(source.run("cluster status")).contains("last successful backup: " + second.getId());
  }

  @Test
  void anUnreadableOrWronglyKeyedRepositoryChangesNothing() throws Exception {
    Path root = directory.resolve("damaged");
    Path key =
        Files.writeString(directory.resolve("right"), "\uFEFF the right key of this test \r\n");
    Path wrong = Files.writeString(directory.resolve("wrong"), "the wrong key of this test");
    String repo = "--repo " + root + " --repo-key-file " + key;
    String id = create(repo).getId();
    Files.writeString(key, "the right key of this test");

    try (TestCluster fresh = new TestCluster(directory.resolve("untouched"), 1).ready()) {
      assertFails(fresh.attempt("backup restore --repo " + root), 6, "no key was given");
      assertFails(
          fresh.attempt("backup restore --repo-key-file " + wrong + " --repo " + root),
          6,
          "wrong key");
      // As in a repository of an earlier version.
      Directories.deleteTree(root.resolve("mirror"));
      for (String kind : List.of("config", "backups")) {
        Path file =
            kind.equals("config") ? root.resolve(kind) : files(root.resolve(kind)).getFirst();
        byte[] intact = Files.readAllBytes(file);
        byte[] flipped = intact.clone();
        flipped[flipped.length / 2] ^= 3;
        Files.write(file, flipped);
        assertFails(fresh.attempt("backup restore " + id + " " + repo), 7, "fails its checksum");
        assertThat(offline("backup verify " + repo).code()).isEqualTo(7);
        Files.delete(file);
        assertThat(fresh.attempt("backup restore " + repo).code())
            .isEqualTo(kind.equals("backups") ? 3 : 7);
        Files.write(file, intact);

        assertThat(fresh.client.cluster().status().getRevision()).isEqualTo(1);
        assertThat(fresh.client.volumes().list()).isEmpty();
        assertThat(fresh.client.blobs().buckets()).isEmpty();
      }

      var _ = fresh.run("backup restore " + repo);
      assertThat(fresh.digests("uploads")).isEqualTo(source.digests("uploads"));
      assertFails(
          fresh.attempt("backup restore " + repo), 6, "this cluster has volumes or buckets");
      assertFails(
          fresh.attempt("backup restore --volume db " + repo),
          ErrorCode.VOLUME_EXISTS.exitCode(),
          "volume db exists");
      assertFails(fresh.attempt("backup restore --bucket none " + repo), 3, "has no bucket none");
    }
  }

  @Test
  void theNextBackupReplacesAFileThatVerifyDeleted() throws Exception {
    Path root = directory.resolve("healed");
    String first = create("--repo " + root).getId();
    Path file = files(root.resolve("data")).getFirst();
    Files.write(file, new byte[(int) Files.size(file)]);

    Result verified = offline("backup verify --delete-damaged --repo " + root);
    String second = create("--repo " + root).getId();

    assertThat(verified.out()).contains(first + " DAMAGED", "bucket ");
    assertThat(verified.err()).contains("next: make a new backup");
    assertThat(succeeded(offline("backup verify -o value --repo " + root)).lines())
        .containsExactlyInAnyOrder(first, second);
  }

  @Test
  void aRestoreTakesTheLastBackupThatHasTheVolume() throws Exception {
    Path root = directory.resolve("removed");
    String repo = " --repo " + root;
    var _ = source.run("volume create removed");
    var _ = create(repo);
    String last = create(repo).getId();
    var _ = source.run("volume rm --purge removed");
    String line = source.run("backup create --no-encryption" + repo);
    String newest = succeeded(offline("backup verify latest -o value" + repo));
    String restore = "backup restore -o value --volume removed" + repo;

    Result restored = source.attempt(restore);

    assertThat(line).startsWith("backup " + newest).endsWith(" to " + root);
    assertThat(succeeded(restored)).isEqualTo(last);
    assertThat(restored.err()).contains("later backups do not have volume removed");
    assertThat(source.run(restore + " --as removed-2 latest")).isEqualTo(last);
    assertThat(source.run(restore + " --as removed-3 " + last.substring(17))).isEqualTo(last);
    assertThat(offline("backup ls " + last.substring(0, 22) + repo).out()).contains("removed");
    assertFails(source.attempt(restore + " " + newest), 3, "next: restore it from backup " + last);
    assertFails(source.attempt(restore + " " + last.substring(0, 4)), 2, "matches");
    assertFails(source.attempt(restore), 1, "--as");
    assertFails(source.attempt("backup restore --volume never" + repo), 3, "backup ls ID");
  }

  /** The missing key ends the schedule before its first backup. */
  @Test
  void aShortIntervalWithoutAUnitIsRejected() {
    String create = "backup create --repo-key-file /dev/null --repo " + directory.resolve("never");

    assertThat(source.attempt(create + " --every 6").err()).contains("needs a unit", "6h");
    assertThat(source.attempt(create + " --every 6s").err()).doesNotContain("warning");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sftp:backup@nas.invalid:/srv/trivet",
        "backup@nas.invalid:/srv/trivet",
        "nas.invalid:trivet",
        "[::1]:/srv",
        "rclone:remote:path",
        "//nas.invalid/share",
        "\\\\nas.invalid\\share"
      })
  void aRemoteLocationIsNotTakenForADirectory(String location) {
    assertFails(offline("backup ls --repo " + location), 2, "mount it");
    assertFails(offline("backup ls --repo ./" + location), 3, "no backup repository");
  }

  @Test
  void aScheduleReportsAFailureAndGoesOn() throws Exception {
    Path blocker = Files.createFile(directory.resolve("scheduled"));
    Process schedule =
        source.start("backup create --no-encryption --every 1s --keep 2 --repo " + blocker);
    try {
      await()
          .atMost(PATIENCE)
          .until(() -> source.run("cluster status").contains("last backup FAILED"));
      Files.delete(blocker);

      await()
          .atMost(PATIENCE)
          .until(() -> Files.readString(source.log()).contains("removed 1 backups"));

      assertThat(source.run("cluster status")).doesNotContain("FAILED");
    } finally {
      schedule.destroyForcibly().waitFor();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "create, neither --repo nor TRIVET_REPO",
    "create --repo ftp://host/path, --repo must be",
    "create --repo s3://bucket/prefix, needs --repo-endpoint",
    "create --repo DIR --keep 0, at least 1",
    "create --repo DIR --every 0, between 1s",
    "create --repo DIR --repo-bandwidth fast, not a size",
    "create --repo DIR --repo-key-file /dev/null, fewer than 16",
    "restore --repo DIR --as other, --as needs",
    "restore --repo DIR --volume a --bucket b, not both"
  })
  void badOptionsAreRejectedBeforeAnythingIsWritten(String command, String message) {
    Path repo = directory.resolve("never");

    assertFails(source.attempt("backup " + command.replace("DIR", repo.toString())), 2, message);
    assertThat(repo).doesNotExist();
  }

  /** The second cluster has users, so the source that all tests share is restored into it first. */
  @Test
  void usersComeBackWithAuthenticationAndOnlyRootMayBackUpOrRestore() throws Exception {
    String plain = "--repo " + directory.resolve("plain");
    String guarded = "--repo " + directory.resolve("guarded");
    var _ = source.run("access-key create alice");
    var _ = create(plain);
    try (TestCluster second = new TestCluster(directory.resolve("second"), 1);
        TestCluster third = new TestCluster(directory.resolve("third"), 1)) {
      assertThat(second.ready().attempt("backup restore " + plain).err())
          .contains("1 S3 access keys do not work");
      for (String command :
          List.of(
              "user add root:r",
              "user grant-role root root",
              "user add alice:a",
              "cluster set trash-retention 2h",
              "auth enable")) {
        var _ = second.run(command);
      }
      assertFails(
          second.attempt("backup create --no-encryption --user alice:a " + guarded),
          6,
          "permission denied");
      assertFails(
          second.attempt("backup restore --user alice:a --volume db --as x " + plain),
          6,
          "permission denied");
      var _ = second.run("backup create --no-encryption --user root:r " + guarded);

      var _ = third.ready().run("backup restore " + guarded);

      assertThat(third.attempt("get greeting").code()).isNotZero();
      assertThat(third.run("get greeting -o value --user root:r")).isEqualTo("hello");
      assertThat(third.run("access-key ls --user alice:a -o value")).startsWith("TK");
      assertThat(third.run("cluster set storage-access owner --user root:r -o value"))
          .contains("trash-retention 2h");
    }
  }

  /** Only the S3 endpoint is replaced. The blocks after the loss of the cluster get a new one. */
  @Test
  @Tag("long")
  void theCommandsOfTheManualWork() throws Exception {
    Path home = Files.createDirectory(directory.resolve("manual"));
    TestDistribution.install(home);
    List<String> halves =
        List.of(
            Files.readString(Path.of("../docs/how-to/backup-restore.md"))
                .split("## Restore everything\n"));
    try (TestCluster fresh = new TestCluster(directory.resolve("replacement"), 1);
        S3Server s3 = S3Server.start(directory.resolve("s3"))) {
      String before = runBlocks(halves.getFirst(), home, source, s3);
      String after = runBlocks(halves.getLast(), home, fresh.ready(), s3);

      assertThat(before).contains(" intact", "volume db-restored", "bucket uploads-restored");
      assertThat(home.resolve("restored/conf/app.ini")).hasContent("on");
      assertThat(after).contains("volume db\n", "bucket uploads\n");
      assertThat(fresh.run("get greeting -o value")).isEqualTo("hello");
      assertThat(fresh.digests("uploads")).isEqualTo(source.digests("uploads"));
      assertThat(source.digests("uploads-restored")).isEqualTo(source.digests("uploads"));
    }
  }

  private static String runBlocks(String page, Path home, TestCluster cluster, S3Server s3)
      throws Exception {
    String script =
        BLOCK
            .matcher(page)
            .results()
            .map(block -> block.group(1))
            .filter(block -> !block.contains("docker ") && !block.contains("trivet swarm "))
            .collect(Collectors.joining())
            .replace(EXAMPLE_ENDPOINT, s3.endpoint);
    assertThat(script).doesNotContain("https://");
    Path out = home.resolve("out");
    ProcessBuilder bash =
        new ProcessBuilder("bash", "-exo", "pipefail", "-c", script)
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(out.toFile());
    bash.environment()
        .putAll(
            Map.of(
                "PATH",
                home + ":" + System.getenv("PATH"),
                "JAVA_HOME",
                System.getProperty("java.home"),
                "TRIVET_TIMEOUT",
                "120",
                "TRIVET_ENDPOINTS",
                cluster.nodes.endpoints().getFirst(),
                "AWS_ACCESS_KEY_ID",
                s3.accessKeyId,
                "AWS_SECRET_ACCESS_KEY",
                s3.secretKey));
    Process process = bash.start();
    try {
      boolean hasExited = process.waitFor(PATIENCE.multipliedBy(3));
      assertThat(hasExited && process.exitValue() == 0).as(Files.readString(out)).isTrue();
      return Files.readString(out);
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroyForcibly();
    }
  }

  private BackupSummary create(String repo) throws IOException {
    BackupSummary.Builder backup = BackupSummary.newBuilder();
    JsonFormat.parser().merge(source.run("backup create --no-encryption -o json " + repo), backup);
    return backup.build();
  }

  private static void assertFails(Result result, int code, String message) {
    assertThat(result.err()).contains(message);
    assertThat(result.code()).as(result.err()).isEqualTo(code);
  }
}
