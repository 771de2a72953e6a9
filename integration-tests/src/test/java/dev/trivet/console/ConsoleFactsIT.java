package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.sun.security.auth.module.UnixSystem;
import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.proto.accesskeys.AccessKey;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The console acts on what it has shown, marks what is rough, and prints commands that work. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConsoleFactsIT {
  private final Path directory;
  private final SecureConsole console;
  private final TrivetClient root;
  private final String repository;
  private ConsoleUser user;

  ConsoleFactsIT(@TempDir Path directory) throws Exception {
    this.directory = directory;
    console = new SecureConsole(directory);
    root = console.root();
    repository =
        "--repo "
            + directory.resolve("repo")
            + " --repo-key-file "
            + file("key", "the repository's key");
  }

  @AfterAll
  void stop() {
    console.close();
  }

  @BeforeEach
  void logIn() {
    user = console.as("root");
  }

  @AfterEach
  void noScriptFailed() {
    assertThat(user.browserErrors()).isEmpty();
  }

  @Test
  void theCommandsForFilesWorkAndPutBackTheOwner() throws Exception {
    run("volume create owned");
    try (MountedFiles files = new MountedFiles(root, "owned")) {
      files.write(files.privateFile(MountedFiles.ROOT, "key", 1000), "secret");
    }
    run("volume snapshot create owned monday");
    run("backup create " + repository);
    Path mount = Files.createDirectories(directory.resolve("mount"));

    user.open("files?name=owned");
    user.click("Versions of key");
    assertThat(runShown("With the versions", "--schedule default", repository))
        .contains("owned:/key");
    user.submit("Done");
    user.click("Change files…");
    runShown("Delete from it", "NAME", "key");
    runShown("Upload", "FILE", file("new", "text").toString());
    user.submit("Done");
    user.open("files?name=owned@monday");
    user.click("Put key back");
    runShown("If the volume is shared", "", "");
    assertThat(user.valueOf("Otherwise")).contains("--same-owner");
    if (new UnixSystem().getUid() == 0) {
      runShown("Otherwise", "MOUNTPOINT", mount.toString());
      assertThat(Files.getAttribute(mount.resolve("key"), "unix:uid")).isEqualTo(1000);
    }
    user.submit("Done");
    user.open("files?name=owned");

    user.seesRows("key", "new");
    user.sees("1000:1000");
    user.open("maintenance");
    user.click("Back up now…");
    runShown("Anywhere else", "--repo LOCATION --repo-key-file KEY_FILE", repository);
    user.submit("Done");
  }

  @Test
  void theBackupOfAnotherVolumeOfTheSameNameDoesNotCount() {
    run("volume create twice");
    long first = root.volumes().get("twice").getId();
    run("volume rm twice");
    run("volume create twice");
    run("backup create " + repository);
    user.open("volume?name=twice");
    eventually().until(() -> lastBackup().matches(".*(now|ago)"));

    run("volume rm twice --purge");
    run("volume undelete twice");

    assertThat(root.volumes().get("twice").getId()).isEqualTo(first);
    eventually().until(() -> lastBackup().equals("None"));
  }

  @Test
  void aDialogSparesAVolumeOrBucketThatHasTakenTheName() {
    run("volume create sized");
    user.open("volume?name=sized");
    user.click("Resize");
    run("volume rm sized");
    run("volume create sized --quota 5g");
    user.fill("Quota", "2 MiB");
    user.click("Resize");
    user.sees("Another volume has taken the name sized");
    user.submit("Cancel");

    run("bucket create sized");
    user.open("bucket-settings?name=sized");
    user.click("Set quota");
    run("bucket rm sized");
    run("bucket create sized");
    user.fill("Quota", "2 MiB");
    user.click("Save");
    user.sees("Another bucket has taken the name sized");
    user.submit("Cancel");

    assertThat(root.volumes().get("sized").getQuotaBytes()).isEqualTo(5L << 30);
  }

  @Test
  void aLinkBelongsToOneObjectAndItsKeyExpiresWithIt() throws IOException {
    String name = "x".repeat(60);
    run("bucket create shared");
    put("shared", "a/" + name);
    put("shared", "b/" + name);
    for (String folder : List.of("a", "b")) {
      user.open("object?name=shared&key=" + folder + "/" + name);
      user.sees("Details");
      user.click("Share");
      user.fill("Expires after", "1 hour");
      user.fill("S3 address", "https://127.0.0.1:9000");
      user.click("Create link");
      user.sees("Your link is ready");
      user.submit("Done");
    }
    List<AccessKey> keys = root.access().accessKeys("root");

    eventually().until(() -> user.texts("[aria-label=Links] tbody tr").size() == 1);
    assertThat(keys)
        .extracting(key -> key.getDescription().replaceFirst(".* to ", ""))
        .hasSize(2)
        .doesNotHaveDuplicates();
    assertThat(keys)
        .extracting(key -> key.getExpiresMillis() - key.getCreatedMillis())
        .containsOnly(3_600_000L);
    user.open("access-keys");
    user.sees("Console link", "Not seen");
    assertThat(user.texts("tbody tr")).noneMatch(row -> row.contains("Never"));
  }

  @Test
  void theLastUseOfAKeyIsShownAsRough() {
    user.replaceResponses(
        "AccessKeys/List",
        "{\"keys\": [{\"accessKeyId\": \"USED\", \"user\": \"root\", \"description\": \"\", \"createdMillis\": 1, \"lastUsedMillis\": %d}]}"
            .formatted(System.currentTimeMillis() - 180_000));

    user.open("access-keys");

    user.sees("USED", "Within the last hour");
    user.releaseRequests();
  }

  @Test
  void everyFileOfAnUploadIsStoredOrHasARowToRetry() throws IOException {
    run("bucket create five");
    user.open("bucket?name=five");
    user.failRequests("third");

    user.upload(file("first", "1"), file("third", "3"), file("last", "5"));
    user.sees("five/third", "Uploaded last.");
    user.releaseRequests();
    put("five", "third");
    user.click("Retry third");
    user.sees("Replace third?");
    user.submit("Cancel");
    user.click("Retry third");
    user.confirm("third", "Replace");

    user.sees("Uploaded third.");
    assertThat(user.texts("[aria-label=Uploads]")).isEmpty();
  }

  @Test
  void alertsThatReachNobodyAreAFindingAtOnce() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      receiver.respondWith(_ -> 500);
      run("webhook set ops " + receiver.url("/") + " --delay 1h");
      assertThat(console.run("webhook", "test", "ops").code()).isNotZero();
      user.open("");
      user.sees("Alerts reach nobody: the last message to ops failed");

      receiver.respondWith(_ -> 200);
      run("webhook test ops");

      assertThat(run("cluster status")).doesNotContain("Alerts reach nobody");
      run("webhook rm ops");
    }
  }

  @Test
  void theBackButtonDoesNotShowTheFormerUsersNames() throws IOException {
    run("bucket create salaries");
    put("salaries", "layoffs");
    SecureConsole.addUser(root, "next");
    user.open("bucket?name=salaries");
    user.click("layoffs");
    user.sees("Details");
    user.click("Log out");
    user.sees("Log in");

    user.goBack();
    user.logInUntil("next", SecureCluster.PASSWORD, "Recent events");

    assertThat(user.contents()).doesNotContain("salaries", "layoffs");
  }

  @Test
  void aFolderCanBeRestoredWithoutWhatWasDeletedEarlier() throws Exception {
    run("bucket create trees --versioning enabled");
    for (String key : List.of("live/a", "old/early", "old/late")) {
      put("trees", key);
    }
    run("blob rm trees/old/early");
    long deleted = root.cluster().status().getClockMillis();
    eventually().until(() -> root.cluster().status().getClockMillis() > deleted + 1_500);
    run("blob rm -r trees/old/");

    user.open("bucket?name=trees&deleted=1");
    user.sees("Deleted");
    assertThat(user.texts("tbody tr"))
        .map(row -> row.contains("Deleted"))
        .containsExactly(false, true);
    user.click("Restore old/");
    user.sees("This finds 2 objects");
    user.fill("Deleted when", "Since");
    user.submit("Restore");

    assertThat(run("blob ls trees -o value").lines()).containsExactly("live/a", "old/late");
    user.open("audit");
    user.sees("or restore object");
  }

  @Test
  void aViewerSeesEveryStatusIsOfferedNoChangeAndChangesItsPassword() {
    run("volume create watched");
    SecureConsole.addUser(root, "deputy");
    run("user grant-role deputy viewer");

    console.as("deputy").open("volume?name=watched");
    user.sees("Last backup", "No snapshots");
    user.click("Services");
    user.sees("No swarm has reported");
    user.click("Backups and scrub");
    user.sees("No scrub has been started");
    assertThat(user.texts("main button")).doesNotContain("Start scrub");
    user.click("Alerts and webhooks");
    user.sees("No heartbeat");
    assertThat(user.texts("main button")).isEmpty();
    user.open("users");
    user.sees("You do not have permission to see this");

    user.click("Your password");
    user.fill("Present password", "wrong");
    user.fill("Password", "chosen");
    user.fill("Repeat", "chosen");
    user.click("Change");
    user.sees("The user name or password is wrong.");
    user.fill("Present password", SecureCluster.PASSWORD);
    user.submit("Change");
    user.sees("You have changed your password");
    user.logInUntil("deputy", "chosen", "You do not have permission to see this");
  }

  private String lastBackup() {
    return String.join(
        "",
        user.texts(".facts > div").stream()
            .filter(fact -> fact.startsWith("Last backup"))
            .map(fact -> fact.substring("Last backup".length()).strip())
            .toList());
  }

  /** Runs the command in a field, with a placeholder replaced as its user would. */
  @CanIgnoreReturnValue
  private String runShown(String label, String placeholder, String value) throws Exception {
    assertThat(user.valueOf(label)).contains(placeholder);
    CommandRun run =
        console.run(ConsoleUser.argumentsOf(user.valueOf(label).replace(placeholder, value)));
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  @CanIgnoreReturnValue
  private String run(String command) {
    CommandRun run = console.run(command.split(" "));
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  private Path file(String name, String content) throws IOException {
    return Files.writeString(
        Files.createDirectories(directory.resolve("chosen")).resolve(name), content);
  }

  private void put(String bucket, String key) throws IOException {
    var _ = root.blobs().put(bucket, key, () -> new ByteArrayInputStream(new byte[1]));
  }
}
