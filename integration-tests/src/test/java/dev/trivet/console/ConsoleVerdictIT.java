package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.cli.Cli;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.BackupTimes;
import dev.trivet.local.CommandRun;
import dev.trivet.local.LocalCluster;
import dev.trivet.node.SpaceLimits;
import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.HistoryUpdate;
import dev.trivet.proto.backup.ListHistoryRequest;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.etcd.AlarmRequest;
import dev.trivet.proto.etcd.AlarmType;
import dev.trivet.proto.etcd.MaintenanceGrpc;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The verdict in the console and in the commands, the capacity, and the backups page. One cluster
 * goes from healthy to recovered with lost data, so the tests run in order.
 */
@Tag("long")
@Tag("exclusive")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ConsoleVerdictIT {
  private static final String SAFE = "Your data is safe, and you can lose any one server now.";
  private static final String NO_BACKUP =
      "The cluster has no backup, but you can lose any one server now.";
  private static final String KEY = "the key of the repository";

  private final Path directory;
  private final Path repository;
  private Browser browser;
  private SecureCluster cluster;
  private TrivetClient root;
  private ConsoleUser user;

  ConsoleVerdictIT(@TempDir Path directory) {
    this.directory = directory;
    this.repository = directory.resolve("backups");
  }

  @BeforeAll
  void start() throws Exception {
    cluster = new SecureCluster(directory, 3);
    browser = Browser.start(directory);
    root = cluster.enableAuthentication();
    user = new ConsoleUser(browser, "https://" + cluster.endpoint());
    user.logIn("root", SecureCluster.PASSWORD);
  }

  @AfterAll
  void stop() {
    try (SecureCluster _ = cluster;
        TrivetClient _ = root) {
      if (browser != null) {
        browser.close();
      }
    }
  }

  @AfterEach
  void noScriptFailedOrBrokeThePolicy() {
    assertThat(user.browserErrors()).isEmpty();
  }

  @Test
  @Order(1)
  void aClusterWithoutABackupHasAWarningAndShowsItsCapacity() throws Exception {
    for (String volume : List.of("db", "old")) {
      root.volumes().create(volume, 0, false);
      try (MountedFiles files = new MountedFiles(root, volume)) {
        files.write(files.file(MountedFiles.ROOT, "file"), volume.repeat(1024));
      }
    }
    root.volumes().delete("old");
    succeeded(cluster.run("volume", "snapshot", "create", "db", "monday"));
    root.blobs().createBucket("photos");
    putBlob("cat.jpg");

    everybodySays("warning", NO_BACKUP);
    succeeded(cluster.run("cluster", "status", "--wait-healthy=60"));
    eventually()
        .untilAsserted(() ->
            assertThat(user.texts(".capacity dd"))
                .map(text -> text.replaceAll("\\s+", " "))
                .hasSize(5)
                .startsWith(
                    "2 KiB 1 volume", "1 MiB 1 bucket", "0 B 1 snapshot", "3 KiB 1 volume"));
    user.checksLayout("overview-no-backup");
    user.click("See the backups");
    user.sees("This cluster has no backup", "No backups are recorded");
  }

  @Test
  @Order(2)
  void theCommandThatTheHistoryShowsRestoresABackupAndHasNoKey() throws Exception {
    Path key = Files.writeString(directory.resolve("backup.key"), KEY);
    Path quoted = directory.resolve("it's $(false) <b>\"a\"");
    Path escaped = directory.resolve("two\nlines\\'!");
    String encrypted = backUp(quoted, "--repo-key-file=" + key);
    everybodySays("warning", "The backups are only on the cluster's own servers, but");
    String plain = backUp(escaped, "--offsite");
    everybodySays("ok", SAFE);

    user.open("maintenance");
    user.sees(encrypted, plain, "1 volume, 1 bucket", "0 keys, 1 user", quoted.toString());
    user.checksLayout("backups");
    user.click("Restore " + encrypted);
    user.sees("Volume db (2 KiB)", "Bucket photos (1 MiB)");
    user.checksLayout("backups-restore");
    String swarmRestore =
        user.texts("dialog code").stream()
            .filter(text -> text.startsWith("trivet swarm"))
            .findFirst()
            .orElseThrow();
    String[] arguments = ConsoleUser.argumentsOf(swarmRestore);
    assertThat(
            Cli.commandLineFor(arguments)
                .parseArgs(arguments)
                .subcommand()
                .subcommand()
                .<String>matchedOptionValue("--backup", ""))
        .isEqualTo(encrypted);
    runInAShell(user.valueOf("Command").replace("KEY_FILE", key.toString()));
    user.submit("Done");
    user.click("Restore " + plain);
    user.fill("What to restore", "Bucket");
    user.sees("It is restored under a new name");
    eventually().until(() -> user.valueOf("Command").contains("--bucket photos"));
    runInAShell(user.valueOf("Command"));
    user.submit("Done");

    assertThat(root.volumes().get("db-restored").getUsedBytes()).isEqualTo(2048);
    assertThat(root.blobs().head("photos-restored", "cat.jpg").getSizeBytes()).isEqualTo(1 << 20);
    assertThat(history().toString()).doesNotContain(KEY, "backup.key");

    succeeded(
        cluster.run("backup", "prune", encrypted, "--repo=" + quoted, "--repo-key-file=" + key));
    succeeded(cluster.run("backup", "prune", plain, "--repo=" + escaped));
    user.sees("No backups are recorded");
    everybodySays("warning", NO_BACKUP);
  }

  @Test
  @Order(3)
  void aBackupThatWasPrunedWithoutTheClusterLeavesTheHistoryWithTheNextOne() {
    String first = backUp(repository);
    CommandRun offline = succeeded(CommandRun.of("backup", "prune", first, "--repo=" + repository));
    assertThat(offline.err()).contains("until the next backup");

    String second = backUp(repository);
    assertThat(history()).map(BackupRecord::getId).containsExactly(second);

    String third = backUp(repository, "--keep-last=1");
    assertThat(history()).map(BackupRecord::getId).containsExactly(third);
  }

  @Test
  @Order(4)
  void anOldOrFailedBackupIsAWarning() throws Exception {
    String last = history().getFirst().getId();
    Instant taken = Instant.now().minus(Duration.ofHours(80));
    BackupRecord.Builder old =
        BackupRecord.newBuilder()
            .setId(BackupTimes.IN_ID.format(taken) + "-00000001")
            .setLocation("s3://elsewhere/")
            .setIsEncrypted(true)
            .setTakenMillis(taken.toEpochMilli());
    var _ =
        BackupsGrpc.newBlockingStub(root.channel())
            .updateRun(
                RunUpdate.newBuilder()
                    .setHistory(HistoryUpdate.newBuilder().setAdded(old))
                    .build());
    succeeded(cluster.run("backup", "prune", last, "--repo=" + repository));
    everybodySays("warning", "The last complete backup is 3 days old, but");

    Path file = Files.writeString(directory.resolve("no-directory"), "");
    assertThat(cluster.run("backup", "create", "--no-encryption", "--repo=" + file).code())
        .isNotZero();
    everybodySays("warning", "The last backup failed, but");
    user.click("See the backups");
    user.sees("The last backup failed (", "no-directory");
  }

  @Test
  @Order(5)
  void onlyRootSeesTheHistory() {
    SecureConsole.addUser(root, "alice");
    user.logIn("alice", SecureCluster.PASSWORD);
    user.sees("The last backup failed, but", "Capacity");
    assertThat(user.texts(".verdict a")).isEmpty();

    user.open("maintenance");
    eventually()
        .untilAsserted(() ->
            assertThat(user.texts("[aria-label=History]"))
                .singleElement()
                .asString()
                .contains("You do not have permission"));
    user.logIn("root", SecureCluster.PASSWORD);
  }

  @Test
  @Order(6)
  void theCorruptAlarmIsCritical() {
    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder()
            .setAlarm(AlarmType.CORRUPT)
            .setMemberID(root.cluster().status().getMembers(0).getMemberId());
    var maintenance = MaintenanceGrpc.newBlockingStub(root.channel());

    var _ = maintenance.alarm(alarm.setAction(AlarmRequest.AlarmAction.ACTIVATE).build());

    everybodySays("critical", "Your data may be damaged");
    var _ = maintenance.alarm(alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE).build());
  }

  @Test
  @Order(7)
  void aNodeThatIsDownBehindOrShortOfSpaceIsNamed() throws Exception {
    backUp(repository, "--offsite");
    cluster.stop("n3");
    everybodySays("warning", "you cannot lose a server now: n3 is unreachable.");
    putBlob("dog.jpg");

    // A large reserve leaves volumes and blobs no room, but is too small to raise the alarm.
    File disk = directory.toFile();
    cluster.start("n3", new SpaceLimits(0, disk.getUsableSpace() / 20 * 19));
    everybodySays("critical", "out of space and rejects writes: the disk of n3 is full.");
    user.sees("n3 is still copying data", "Still to copy");
    assertThat(cluster.run("volume", "create", "more").err()).contains("no disk space");
    user.checksLayout("overview-full");

    cluster.stop("n3");
    cluster.start(
        "n3", new SpaceLimits(0, (disk.getUsableSpace() - disk.getTotalSpace() / 20) / 9 * 8));
    everybodySays("warning", "The disk of n3 is nearly full, but you can lose any one server now.");
  }

  @Test
  @Order(8)
  void withoutAQuorumTheLoginPageHasTheVerdict() throws Exception {
    cluster.stop("n3");
    cluster.stop("n2");

    seesVerdict("critical", "There is no quorum: n1 cannot reach n2 and n3");
    user.forgetSession();
    user.sees("There is no quorum", "Log in");
  }

  @Test
  @Order(9)
  void afterARecoveryLostDataIsReportedAndListed() throws Exception {
    cluster.stop("n1");
    try (Stream<Path> files = Files.walk(cluster.dataDirectory("n1").resolve("extents"))) {
      for (Path extent : files.filter(file -> file.toString().endsWith(".extent")).toList()) {
        Files.delete(extent);
      }
    }
    List<String> recover = new ArrayList<>(LocalCluster.java(List.of("-XX:TieredStopAtLevel=1")));
    recover.addAll(
        List.of(
            LocalCluster.MAIN,
            "cluster",
            "recover",
            "--yes",
            "--data-dir=" + cluster.dataDirectory("n1")));
    var _ = outputOf(recover);
    cluster.start("n1", SpaceLimits.DEFAULT);
    eventually().until(() -> cluster.run("get", "none").code() != 4);
    user.logIn("root", SecureCluster.PASSWORD);

    everybodySays("critical", "Data is lost");
    user.sees("Your data has only one copy");
    assertThat(user.texts("main").getFirst()).doesNotContain("copying", "Still to copy");
    user.checksLayout("overview-lost");
    user.click("See what is affected");
    user.sees("Start a scrub to list");
    user.click("Start scrub");
    user.submit("Start");
    user.sees("photos/cat.jpg has lost data", "photos/dog.jpg has lost data");
    user.open("bucket?name=photos");
    user.click("Download cat.jpg");
    user.sees("cat.jpg cannot be downloaded.");
    user.click("Close the message");
    user.open("maintenance");
  }

  @Test
  @Order(10)
  void aBackupWithoutTheLostDataIsMarkedAsIncomplete() throws Exception {
    assertThat(cluster.run("backup", "create", "--no-encryption", "--repo=" + repository).code())
        .isEqualTo(7);

    user.sees("The last backup is incomplete.", "The last backup is incomplete (");
    eventually()
        .untilAsserted(() ->
            assertThat(user.texts("[aria-label=History] .badge")).containsExactly("Incomplete"));
    assertThat(cluster.run("cluster", "status").out()).contains("INCOMPLETE");
    user.checksLayout("backups-lost");
  }

  /** The console, {@code cluster status} and {@code doctor} show this verdict. */
  private void everybodySays(String level, String summary) {
    seesVerdict(level, summary);
    String grade = level.replace("warning", "warn").replace("critical", "fail");
    eventually()
        .untilAsserted(() -> {
          assertThat(succeeded(cluster.run("cluster", "status")).out())
              .containsIgnoringCase("verdict: " + level + ": ")
              .contains(summary);
          CommandRun doctor = cluster.run("doctor", "--data-dir=" + directory);
          assertThat(doctor.out().lines())
              .anyMatch(line -> line.matches(grade + " +verdict: .*") && line.contains(summary));
          assertThat(doctor.out().contains("fail  verdict")).isEqualTo(grade.equals("fail"));
        });
  }

  private void seesVerdict(String level, String summary) {
    user.open("");
    eventually()
        .untilAsserted(() ->
            assertThat(user.texts(".verdict." + level + " strong"))
                .singleElement()
                .asString()
                .contains(summary));
  }

  private void runInAShell(String command) throws IOException, InterruptedException {
    succeeded(cluster.run(ConsoleUser.argumentsOf(command)));
  }

  private static String outputOf(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private String backUp(Path location, String... options) {
    Stream<String> command =
        Stream.of("backup", "create", "--no-encryption", "-o", "value", "--repo=" + location);
    return succeeded(cluster.run(Stream.concat(command, Stream.of(options)).toArray(String[]::new)))
        .out()
        .strip();
  }

  private List<BackupRecord> history() {
    return BackupsGrpc.newBlockingStub(root.channel())
        .listHistory(ListHistoryRequest.getDefaultInstance())
        .getBackupsList();
  }

  private void putBlob(String key) throws IOException {
    var _ = root.blobs().put("photos", key, () -> new ByteArrayInputStream(new byte[1 << 20]));
  }

  private static CommandRun succeeded(CommandRun run) {
    assertThat(run.code()).as(run.toString()).isZero();
    return run;
  }
}
