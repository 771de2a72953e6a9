package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.ObjectOperation;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.blobs.PutObject;
import dev.trivet.proto.log.VolumeRecord;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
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

/** The console does what its dialogs say, shows every failure, and claims no success early. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConsoleTruthIT {
  private final Path directory;
  private final SecureConsole console;
  private final TrivetClient root;
  private ConsoleUser user;

  ConsoleTruthIT(@TempDir Path directory) throws Exception {
    this.directory = directory;
    console = new SecureConsole(directory);
    root = console.root();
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
  void destroyingARowOfTheTrashSparesTheOthersOfItsName() throws Exception {
    user.open("volumes?filter=dup");
    user.sees("Nothing matches");
    run("volume create dup");
    run("volume rm dup");
    createVolumeWithFile("dup", "precious");
    run("volume rm dup");

    eventually().until(() -> user.texts("[aria-label=Trash] tbody tr").size() == 2);
    user.check("Select deleted volume dup");
    user.click("Destroy selected");
    user.sees("dup: 0 B, deleted");
    user.checksLayout("destroy");
    user.confirm("dup", "Destroy");

    assertThat(root.volumes().trash())
        .filteredOn(volume -> volume.getName().equals("dup"))
        .extracting(VolumeRecord::getUsedBytes)
        .containsExactly(8L);
  }

  @Test
  void aDialogNeverActsOnWhatHasTakenItsSubjectsName() {
    run("volume create reused");
    run("volume snapshot create reused monday");
    user.open("volume?name=reused");
    user.click("Delete monday");
    run("volume snapshot rm reused@monday");
    run("volume snapshot create reused monday");
    isRejected("monday", "Delete", "Another snapshot has taken the name monday");

    user.click("Delete");
    run("volume rm reused");
    run("volume create reused");
    isRejected("reused", "Delete", "Another volume has taken the name reused");

    assertThat(root.volumes().list()).extracting(VolumeRecord::getName).contains("reused");
  }

  @Test
  void deletingAnObjectKeepsItsPromiseAlthoughTheBucketChanges() throws IOException {
    run("bucket create promise --versioning enabled");
    put("promise", "a.txt", "first");
    user.open("bucket?name=promise");
    user.click("Delete a.txt");
    user.sees("can be restored");
    run("bucket update promise --versioning suspended");
    isRejected("a.txt", "Delete", "The bucket's versioning has changed");

    user.click("Delete a.txt");
    user.sees("Versioning is suspended");
    put("promise", "a.txt", "newest");
    user.fill("Type ", "a.txt");
    user.click("Delete");
    user.sees("It has been replaced or deleted since it was shown");
    user.submit("Done");

    assertThat(contentOf("promise", "a.txt")).isEqualTo("newest");
  }

  @Test
  void aDeletedFolderIsRestoredInOneStep() throws Exception {
    run("bucket create folders --versioning enabled");
    for (int first = 0; first < 230; first += 115) {
      ObjectTransaction.Builder puts = ObjectTransaction.newBuilder();
      for (int i = first; i < first + 115; i++) {
        PutObject.Builder put = PutObject.newBuilder().setBucket("folders").setKey("logs/" + i);
        puts.addOperations(
            ObjectOperation.newBuilder().setPut(put.setContent(Content.getDefaultInstance())));
      }
      var _ = root.blobs().transact(puts.build());
    }
    put("folders", "logs/7", "newer");
    put("folders", "logs.old", "stays deleted");
    run("blob rm folders/logs.old");
    run("blob rm -r folders/logs/");
    put("folders", "logs/8", "exists");

    user.open("bucket?name=folders&deleted=1");
    user.check("Select logs/");
    user.checksLayout("restore-folder");
    user.click("Restore selected");
    user.sees("This finds 229 objects");
    user.submit("Restore");

    user.sees("Restored 229 objects.");
    assertThat(run("blob ls folders -o value").lines()).hasSize(230).doesNotContain("logs.old");
    assertThat(contentOf("folders", "logs/7")).isEqualTo("newer");
    assertThat(contentOf("folders", "logs/8")).isEqualTo("exists");
  }

  @Test
  void aSaveThatFailsAfterItsDialogIsClosedIsReported() {
    createVolumeWithFile("small", "x".repeat(4096));
    user.open("volume?name=small");
    user.click("Resize");
    user.fill("Quota", "2 KiB");
    user.holdRequests("UpdateVolume");
    user.click("Resize");
    user.submit("Close");

    user.releaseRequests();

    user.sees("Resize small: Volume small uses 5 KiB, which is more than 2 KiB.");
    user.click("Close the message");
  }

  @Test
  void aFailedUploadIsReportedOnAnyPageAndCanBeRetried() throws Exception {
    run("bucket create tight --quota 1k");
    user.open("bucket?name=tight");
    user.holdRequests("upload");
    user.upload(file("large.bin", "x".repeat(4096)));
    user.sees("tight/large.bin");
    user.click("Volumes");

    user.releaseRequests();

    user.sees("tight/large.bin was not uploaded.", "its quota of 1 KiB");
    user.open("bucket?name=tight");
    user.checksLayout("upload-failed");
    user.click("Close the message");
    run("bucket update tight --quota 1m");
    user.click("Retry large.bin");
    user.sees("Uploaded large.bin.");
    assertThat(contentOf("tight", "large.bin")).hasSize(4096);
  }

  @Test
  void anUploadReplacesOnlyWhatTheUserHasConfirmed() throws Exception {
    run("bucket create blind");
    put("blind", "one", "old");
    put("blind", "two", "old");
    user.open("bucket?name=blind");
    user.holdRequests("key=late");
    Path late = file("late", "new");
    user.upload(file("one", "new"), file("two", "new"), file("three", "new"), late);
    user.sees("Replace 2 objects?", "Uploaded three.");
    assertThat(user.texts("dialog li")).containsExactly("one", "two");
    user.checksLayout("replace");
    user.submit("Cancel");
    user.upload(late);
    user.sees("Replace late?");
    user.submit("Cancel");

    put("blind", "late", "old");
    user.releaseRequests();

    user.sees("An object of this name has appeared meanwhile.");
    user.click("Close the message");
    user.click("Dismiss");
    for (String key : List.of("one", "two", "late")) {
      assertThat(contentOf("blind", key)).isEqualTo("old");
    }
  }

  @Test
  void aLogoutAsksAboutUploadsAndLeavesNothingInTheTab() throws Exception {
    run("bucket create salaries");
    SecureConsole.addUser(root, "next");
    user.open("bucket?name=salaries");
    user.holdRequests("upload");
    user.upload(file("layoffs.txt", "secret"));
    user.sees("salaries/layoffs.txt");

    user.click("Log out");
    user.sees("These uploads are not finished");
    user.click("Log out");
    user.logInUntil("next", SecureCluster.PASSWORD, "Recent events");

    assertThat(user.contents()).doesNotContain("salaries", "layoffs");
    assertThat(run("blob ls salaries -o value")).isEmpty();
  }

  @Test
  void aSessionThatEndsSaysWhyAndKeepsUnsavedTextForItsUserAlone() throws Exception {
    SecureConsole.addUser(root, "editor");
    run("user grant-role editor root");
    root.keys().put("draft", "old");
    console.as("editor").open("keys?prefix=draft");
    user.click("draft");
    user.fill("Value", "an hour of work");

    run("user passwd editor:second");
    user.sees("The cluster has ended your session", "get your open dialog back");
    user.checksLayout("session-ended");
    user.logInUntil("editor", "second", "Version 1");
    assertThat(user.valueOf("Value")).isEqualTo("an hour of work");

    run("user passwd editor:third");
    user.sees("The cluster has ended your session");
    user.logInUntil("root", SecureCluster.PASSWORD, "Recent events");
    assertThat(user.contents()).doesNotContain("draft", "<dialog");
  }

  @Test
  void aDownloadGivesThePresentFileOrSaysWhyNot() throws IOException {
    run("volume create edited");
    run("volume files cp " + file("conf.txt", "old") + " edited:");
    user.open("files?name=edited");
    user.seesRows("conf.txt");
    user.holdRequests("ReadDirectory");

    run("volume files rm edited:conf.txt");
    user.click("Download conf.txt");
    user.sees("conf.txt cannot be downloaded.");
    run("volume files cp " + file("conf.txt", "new") + " edited:");

    assertThat(user.download("Download conf.txt")).asString(UTF_8).isEqualTo("new");
    user.releaseRequests();
    user.click("Close the message");
  }

  @Test
  void theCommandThatASnapshotShowsPutsADirectoryBack() throws Exception {
    run("volume create site");
    try (MountedFiles files = new MountedFiles(root, "site")) {
      long etc = files.directory(MountedFiles.ROOT, "etc");
      files.write(files.file(files.directory(etc, "it's $x"), "config"), "yesterday");
    }
    run("volume snapshot create site monday");
    assertThat(console.run("volume", "files", "rm", "-r", "site:etc/it's $x").code()).isZero();
    user.open("files?name=site@monday");
    user.click("etc");
    user.click("Put it's $x back");
    user.checksLayout("put-back");

    CommandRun copy = console.run(ConsoleUser.argumentsOf(user.valueOf("If the volume is shared")));

    assertThat(copy.code()).as(copy.err()).isZero();
    assertThat(run("volume files ls -r site -o value")).contains("/etc/it's $x/config");
    user.submit("Done");
  }

  @Test
  void aFileShowsEachOfItsVersionsInTheSnapshotsOnce() throws Exception {
    run("volume create notes");
    run("volume snapshot create notes empty");
    run("volume files cp " + file("note.txt", "old") + " notes:");
    run("volume snapshot create notes monday");
    run("volume snapshot create notes tuesday");
    run("volume files cp " + file("note.txt", "newer") + " notes:");
    user.open("files?name=notes");
    user.click("Versions of note.txt");

    ConsoleUser.eventually()
        .untilAsserted(() ->
            assertThat(user.texts("dialog td:first-child"))
                .containsExactly("The volume", "tuesday"));
    user.checksLayout("versions");
    assertThat(user.download("Download from tuesday")).asString(UTF_8).isEqualTo("old");
    user.click("Put back from tuesday");
    assertThat(user.valueOf("If the volume is shared")).contains("notes@tuesday:/note.txt");
    user.submit("Done");
  }

  @Test
  void noLinkIsMadeThatCannotWork() throws IOException {
    run("bucket create links");
    put("links", "gone", "x");
    put("links", "a/../b", "x");
    user.open("object?name=links&key=a/../b");
    user.click("Share");
    assertThat(errorOfSharing()).contains("no link to this key would work");

    user.open("object?name=links&key=gone");
    user.sees("gone");
    user.click("Share");
    run("blob rm links/gone");
    assertThat(errorOfSharing()).contains("gone");

    assertThat(root.access().accessKeys("root")).isEmpty();
  }

  @Test
  void aWebhookKeepsItsTokenAndIsGreenOnlyAfterADelivery() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      receiver.respondWith(request -> request.target().equals("/broken") ? 500 : 200);
      user.open("webhooks");
      user.click("Add alert webhook");
      user.fill("Name", "ops");
      user.fill("URL", receiver.url("/broken"));
      user.fill("Bearer token", "hush");
      user.fill("Delay", "3600");
      user.submit("Save");
      user.sees("Not confirmed", "with a token");
      user.checksLayout("webhook-new");
      user.click("Test ops");
      user.click("Send");
      user.sees("Node n1 failed to call webhook ops");
      user.submit("Cancel");
      user.sees("Failing");

      user.click("Edit ops");
      user.fill("URL", receiver.url("/works"));
      user.submit("Save");
      user.click("Test ops");
      user.submit("Send");

      user.sees("Works");
      assertThat(receiver.at("/works").getFirst().headers().getFirst("Authorization"))
          .isEqualTo("Bearer hush");
    }
  }

  @Test
  void aReaderIsOfferedNoChangeAndOpensAKeyByItsExactName() {
    run("volume create watched");
    run("volume snapshot create watched monday");
    root.keys().put("dbl", "exact");
    SecureConsole.addUser(root, "watcher");
    run("role add watchers");
    run("role grant watchers read volume watched");
    run("role grant watchers read key dbl");
    run("user grant-role watcher watchers");
    assertThat(console.run("role", "grant", "watchers", "read", "bucket", "Photos Typo").err())
        .contains("would match nothing");

    console.as("watcher").open("volume?name=watched");
    user.sees("monday", "Browse files");
    assertThat(user.texts("main button"))
        .doesNotContain("Resize", "Settings", "Delete", "Roll back", "Take snapshot", "Clone");
    assertThat(user.texts("main [type=checkbox]")).isEmpty();
    for (String page : List.of("Volumes", "Buckets")) {
      user.click(page);
      eventually().until(() -> user.texts("h1").contains(page));
      assertThat(user.texts("main button")).noneMatch(label -> label.startsWith("Create"));
    }
    user.click("Keys");
    user.click("dbl");
    user.seesRows("dbl");
    user.click("dbl");
    assertThat(user.valueOf("Value")).isEqualTo("exact");
    user.submit("Done");
  }

  private String errorOfSharing() {
    user.fill("S3 address", "https://127.0.0.1:9000");
    user.click("Create link");
    List<String> errors =
        eventually().until(() -> user.texts("dialog [role=alert]"), all -> !all.isEmpty());
    user.submit("Cancel");
    return errors.getFirst();
  }

  private void isRejected(String name, String action, String reason) {
    user.fill("Type ", name);
    user.click(action);
    user.sees(reason);
    user.submit("Cancel");
  }

  @CanIgnoreReturnValue
  private String run(String command) {
    CommandRun run = console.run(command.split(" "));
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }

  private void createVolumeWithFile(String volume, String content) {
    run("volume create " + volume);
    try (MountedFiles files = new MountedFiles(root, volume)) {
      files.write(files.file(MountedFiles.ROOT, "file"), content);
    }
  }

  private Path file(String name, String content) throws IOException {
    return Files.writeString(
        Files.createDirectories(directory.resolve("chosen")).resolve(name), content);
  }

  private void put(String bucket, String key, String content) throws IOException {
    var _ = root.blobs().put(bucket, key, () -> new ByteArrayInputStream(content.getBytes(UTF_8)));
  }

  private String contentOf(String bucket, String key) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    root.blobs().get(bucket, key, content);
    return content.toString(UTF_8);
  }
}
