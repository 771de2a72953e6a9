package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.google.protobuf.ByteString;
import dev.trivet.client.Operations;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.volumes.MountStates;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Cookie;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;

/** The console of three real nodes. The tests share one cluster and one browser. */
@Tag("exclusive")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("system")
final class ConsoleIT {
  private static final String PASSWORD = "pass word";
  private static final String SAFE = "but you can lose any one server now.";
  private static final String MARKUP = "<img src=x onerror=alert(1)>\"'&amp;#?%20+";

  private final Path directory;
  private LocalCluster cluster;
  private TrivetClient root;
  private Browser browser;
  private ConsoleUser user;

  ConsoleIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @BeforeAll
  void start() throws Exception {
    browser = Browser.start(directory);
    cluster = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1")).withS3();
    cluster.startAll();
    cluster.awaitReady(Duration.ofMinutes(2));
    try (TrivetClient anonymous = client().connect()) {
      // An imported hash of the lowest cost keeps the many logins cheap.
      String hash =
          Base64.getEncoder().encodeToString(BCrypt.withDefaults().hash(4, PASSWORD.toCharArray()));
      var _ =
          AuthGrpc.newBlockingStub(anonymous.channel())
              .userAdd(
                  AuthUserAddRequest.newBuilder().setName("root").setHashedPassword(hash).build());
      anonymous.access().grantRole("root", "root");
      anonymous.access().enable();
    }
    root = client().user("root", PASSWORD).connect();
    user = new ConsoleUser(browser, cluster.endpoints().getFirst());
  }

  @AfterAll
  void stop() {
    try (LocalCluster _ = cluster;
        TrivetClient _ = root) {
      if (browser != null) {
        browser.close();
      }
    }
  }

  @BeforeEach
  void logInAsRoot() {
    if (!user.texts(".account .name").equals(List.of("root"))) {
      user.logIn("root", PASSWORD);
    }
    user.open("");
  }

  @AfterEach
  void noScriptFailedOrBrokeThePolicy() {
    assertThat(user.browserErrors()).isEmpty();
  }

  @Test
  void theSessionIsACookieThatScriptsCannotReadAndLoggingOutRemovesIt() {
    Cookie cookie = browser.driver().manage().getCookies().iterator().next();
    assertThat(cookie.isHttpOnly()).isTrue();
    assertThat(cookie.getSameSite()).isEqualTo("Strict");

    user.click("Log out");
    user.logInUntil("root", "wrong", "The user name or password is wrong.");

    assertThat(browser.driver().manage().getCookies()).isEmpty();
    assertThat(user.texts("body").getFirst()).doesNotContain("n2", "Your data");
  }

  @Test
  void aVolumeIsCreatedResizedDeletedAndUndeleted() {
    user.click("Volumes");
    user.click("Create volume");
    user.fill("Name", " cycle ");
    user.fill("Quota", "lots" + Keys.ENTER);
    user.sees("Enter a size such as");
    user.fill("Quota", "1.5 gb");
    user.submit("Create");
    assertThat(root.volumes().get("cycle").getQuotaBytes()).isEqualTo(3L << 29);

    user.click("cycle");
    user.click("Resize");
    user.fill("Quota", "2g");
    user.submit("Resize");
    user.sees("of 2 GiB");

    user.click("Delete");
    user.confirm("cycle", "Delete");
    assertThat(root.volumes().list()).extracting(VolumeRecord::getName).doesNotContain("cycle");
    user.click("Undelete cycle");
    user.submit("Undelete");
    assertThat(root.volumes().get("cycle").getQuotaBytes()).isEqualTo(2L << 30);
  }

  @Test
  void aLapsedMountIsMarked() {
    root.volumes().create("silent", 0, false);
    OpenSessionRequest.Builder open =
        OpenSessionRequest.newBuilder().setVolume("silent").setHolder("web-9").setTtlMillis(1000);
    open.getLeaseBuilder().setMillis(1000);
    var _ = VolumesGrpc.newBlockingStub(root.channel()).openSession(open.build());
    eventually().until(() -> MountStates.isAnyLapsed(root.volumes().get("silent")));

    for (String page : List.of("volume?name=silent", "volumes")) {
      user.open(page);
      user.sees("web-9", "Lapsed");
    }
    root.volumes().delete("silent", true);
  }

  @Test
  void aSnapshotIsBrowsedClonedAndRolledBackTo() throws IOException {
    root.volumes().create("db", 0, false);
    try (MountedFiles files = new MountedFiles(root, "db")) {
      long inode = files.file(files.directory(MountedFiles.ROOT, "etc"), "config");
      files.write(inode, "old");
      user.open("volume?name=db");
      user.sees(MountedFiles.HOLDER, "No snapshots");
      user.click("Take snapshot");
      user.fill("Name", "monday");
      user.submit("Take snapshot");
      files.write(inode, "new");

      assertThat(configOf("db")).isEqualTo("new");
      assertThat(configOf("db@monday")).isEqualTo("old");
    }

    user.open("volume?name=db");
    user.click("Clone monday");
    user.fill("Name", "db-copy");
    user.submit("Clone");
    user.sees("Cloned from");
    assertThat(configOf("db-copy")).isEqualTo("old");

    user.open("volume?name=db");
    user.click("Roll back to monday");
    user.confirm("db", "Roll back");
    eventually().until(() -> root.volumes().get("db").getSnapshots().getRollbackGeneration() == 0);
    user.click("Delete monday");
    user.confirm("monday", "Delete");
    assertThat(configOf("db")).isEqualTo("old");
  }

  private String configOf(String volume) throws IOException {
    user.open("files?name=" + volume);
    user.click("etc");
    return new String(user.download("Download config"), UTF_8);
  }

  @Test
  void anObjectIsUploadedDownloadedSharedAndDeleted() throws Exception {
    byte[] content = new byte[3 << 20];
    new Random(1).nextBytes(content);
    Path file = Files.write(directory.resolve("a b+c.bin"), content);
    user.click("Buckets");
    user.click("Create bucket");
    user.fill("Name", "photos");
    user.submit("Create");
    user.click("photos");
    user.sees("No objects");

    user.upload(file);
    user.sees("Uploaded a b+c.bin", "3 MiB");
    assertThat(user.download("Download a b+c.bin")).isEqualTo(content);

    user.click("Share a b+c.bin");
    user.click("Create link");
    String link = user.valueOf("Link");
    user.submit("Done");
    assertThat(get(link).body()).isEqualTo(content);

    user.upload(Files.writeString(file, "replaced"));
    user.confirm("a b+c.bin", "Replace");
    user.sees("8 B");
    user.click("Delete a b+c.bin");
    user.confirm("a b+c.bin", "Delete");
    user.click("Buckets");
    user.click("Delete photos");
    user.confirm("photos", "Delete");
    assertThat(root.blobs().buckets()).extracting(BucketRecord::getName).doesNotContain("photos");
  }

  @Test
  void aKeyIsImportedAndTheCommandForBucketsIsShown() throws Exception {
    user.click("Access keys");
    user.click("Import access key");
    user.fill("Access key ID", " <b>old ");
    user.fill("Secret access key", "an old secret");
    user.fill("User", "root");
    user.checksLayout("import-key");
    user.submit("Import");
    user.sees("<b>old", "Imported");
    assertThat(root.access().accessKeys("root"))
        .anyMatch(key -> key.getAccessKeyId().equals("<b>old") && key.getIsImported());
    root.access().deleteAccessKey("<b>old");

    user.open("buckets");
    user.click("Import buckets");
    user.fill("Source", "https://old.invalid:9000");
    user.fill("Buckets", "--delete");
    user.click("Show command");
    user.sees("is not the name of a bucket");
    user.fill("Buckets", "photos, logs");
    user.click("Show command");
    assertThat(user.valueOf("Command"))
        .isEqualTo("trivet bucket import https://old.invalid:9000 photos logs");
    user.checksLayout("import-buckets");
    user.submit("Done");
  }

  @Test
  void anAccessKeyShowsItsSecretOnceAndIsDeleted() {
    user.click("Access keys");
    user.click("Create access key");
    user.fill("Description", MARKUP);
    user.check("Read only");
    user.click("Create");
    String id = user.valueOf("Access key ID");
    assertThat(user.valueOf("Secret access key")).isNotBlank();
    user.submit("Done");
    user.sees(id, MARKUP);
    assertThat(root.access().accessKeys("root"))
        .anyMatch(key -> key.getAccessKeyId().equals(id) && key.getReadOnly());

    user.click("Delete " + id);
    user.confirm(id, "Delete");
    assertThat(root.access().accessKeys("root")).noneMatch(key -> key.getAccessKeyId().equals(id));
  }

  @Test
  void keysAreEditedWithoutLosingConcurrentChangesAndWatchedLive() {
    user.open("keys?prefix=app/");
    user.click("Watch");
    user.sees("Waiting for changes");
    user.click("Create key");
    user.fill("Key", "app/mode");
    user.fill("Value", "fast\nand safe");
    user.submit("Create");
    assertThat(valueOf("app/mode")).isEqualTo("fast\nand safe");

    user.click("app/mode");
    user.fill("Value", "mine");
    root.keys().put("app/mode", "theirs");
    user.click("Save");
    user.sees("The key has changed since it was loaded.", "Its value is now: theirs");
    assertThat(user.valueOf("Value")).isEqualTo("mine");
    assertThat(valueOf("app/mode")).isEqualTo("theirs");
    user.fill("Value", "merged");
    user.submit("Save");
    assertThat(valueOf("app/mode")).isEqualTo("merged");

    root.keys().put("app/other", "from outside");
    user.sees("from outside");
    user.seesRows("app/mode", "app/other");
    user.click("Delete app/mode");
    user.confirm("app/mode", "Delete");
    user.seesRows("app/other");
  }

  @Test
  @Order(Order.DEFAULT + 2)
  void aHundredThousandKeysAndOtherLongListsArePagedAndSearched() throws IOException {
    for (int round = 0; round < 50; round++) {
      int first = round * 2000;
      IntStream.range(0, 16)
          .mapToObj(batch -> putKeys(first + batch * 125, 125))
          .toList()
          .forEach(CompletableFuture::join);
    }
    root.blobs().createBucket("many");
    root.volumes().create("many", 0, false);
    try (MountedFiles files = new MountedFiles(root, "many")) {
      for (int i = 0; i < 52; i++) {
        files.file(MountedFiles.ROOT, "%02d".formatted(i));
        putObject("many", "%02d".formatted(i), "");
      }
    }

    user.open("keys?prefix=many/");
    user.click("Next");
    eventually().untilAsserted(() -> assertThat(user.rows()).hasSize(50).startsWith("many/00050"));
    user.click("Previous");
    eventually().untilAsserted(() -> assertThat(user.rows()).hasSize(50).startsWith("many/00000"));
    user.fill("Key prefix", "many/99999");
    user.seesRows("many/99999");
    for (String page : List.of("bucket", "files")) {
      user.open(page + "?name=many");
      user.click("Next");
      user.seesRows("50", "51");
      user.fill("Names that start with", "07");
      user.seesRows("07");
    }
  }

  private CompletableFuture<?> putKeys(int first, int count) {
    return root.keys()
        .txn()
        .then(
            IntStream.range(first, first + count)
                .mapToObj(i -> Operations.put("many/%05d".formatted(i), ""))
                .toArray(RequestOp[]::new))
        .commitAsync();
  }

  @Test
  void hostileNamesAndContentsStayText() throws IOException {
    String disguised = "invoice\u202Efdp.exe\r\n";
    String shown = "invoice\\u202efdp.exe\\x0d\\x0a";
    String page = "<script>alert(1)</script>";
    ByteString binary = ByteString.copyFrom("z\u00ff\u0001", ISO_8859_1);
    root.keys().put("hostile/" + MARKUP, page);
    root.keys().put("hostile/" + disguised, "");
    root.keys().put(ByteString.copyFromUtf8("hostile/").concat(binary), binary);
    root.blobs().createBucket("hostile");
    putObject("hostile", MARKUP + "/" + MARKUP + ".html", page);
    root.volumes().create("hostile", 0, false);
    try (MountedFiles files = new MountedFiles(root, "hostile")) {
      long parent = files.directory(MountedFiles.ROOT, MARKUP);
      files.write(files.file(parent, disguised), page);
      files.file(parent, binary);
    }

    user.open("keys?prefix=hostile/");
    user.seesRows("hostile/" + MARKUP, "hostile/" + shown, "hostile/z\\xff\\x01");
    user.click("hostile/<img");
    assertThat(user.valueOf("Value")).isEqualTo(page);
    user.submit("Cancel");
    user.click("hostile/z");
    assertThat(user.valueOf("Value, in base64")).isEqualTo("ev8B");
    user.submit("Save");
    user.click("Delete hostile/invoice");
    user.confirm("hostile/" + shown, "Delete");
    user.seesRows("hostile/" + MARKUP, "hostile/z\\xff\\x01");
    assertThat(user.texts("main img")).isEmpty();

    user.open("bucket?name=hostile");
    user.click(MARKUP);
    user.seesRows(MARKUP + ".html");
    assertThat(user.download("Download <img")).asString(UTF_8).isEqualTo(page);

    user.open("files?name=hostile");
    user.click(MARKUP);
    user.seesRows(shown, "z\\xff\\x01");
    assertThat(user.download("Download invoice")).asString(UTF_8).isEqualTo(page);
    assertThat(user.download("Download z")).isEmpty();
    assertThat(user.texts("main img")).isEmpty();
  }

  @Test
  void aUserGetsExactlyTheRightsThatRootGrants() throws IOException {
    root.volumes().create("secret", 0, false);
    root.blobs().createBucket("secret");
    putObject("secret", "plans", "confidential");
    root.keys().put("team/motto", "hello");
    user.click("Roles");
    user.click("Create role");
    user.fill("Name", "team");
    user.submit("Create");
    user.click("Grant a permission to team");
    user.fill("Applies to", "Keys");
    user.fill("Name or prefix", "team/");
    user.check("Match every name");
    user.submit("Grant");
    user.sees("Read keys team/…");
    user.click("Users");
    user.click("Create user");
    user.fill("Name", "alice");
    user.fill("Password", PASSWORD);
    user.fill("Repeat", PASSWORD);
    user.submit("Create");
    user.click("Grant a role to alice");
    user.fill("Role", "team");
    user.submit("Grant");

    user.logIn("alice", PASSWORD);
    user.click("Volumes");
    user.sees("No volumes");
    user.click("Buckets");
    user.sees("No buckets");
    for (String route :
        List.of(
            "volume?name=secret",
            "files?name=secret",
            "bucket?name=secret",
            "users",
            "roles",
            "maintenance",
            "audit")) {
      user.open("");
      user.sees("Recent events");
      user.open(route);
      user.sees("You do not have permission to see this");
    }
    assertThat(statusOf("download/object?bucket=secret&key=plans")).isEqualTo(403L);
    assertThat(statusOf("download/file?volume=secret&inode=1")).isEqualTo(403L);
    user.click("Keys");
    user.click("team/");
    user.click("team/motto");
    assertThat(user.valueOf("Value")).isEqualTo("hello");
    assertThat(user.texts("button")).doesNotContain("Save", "Create key");

    root.access().deleteUser("alice");
    user.sees("Log in", "The cluster has ended your session");
  }

  @Test
  void aScrubIsStartedAndAppearsInTheAuditLog() {
    user.click("Backups and scrub");
    user.sees("This cluster has no backup", "No scrub has been started");
    user.click("Start scrub");
    user.submit("Start");
    user.sees("The last scrub left nothing to repair.");

    user.click("Audit log");
    user.fill("Filter", "StartScrub");
    user.sees("Scrub/StartScrub", "root", "127.0.0.1 console");
  }

  @Test
  void noPageIsWiderThanAPhoneAndTheThemeCanBeSwitched() {
    String background = "return getComputedStyle(document.body).backgroundColor";
    Object before = browser.driver().executeScript(background);
    user.click("Switch between light and dark");
    assertThat(browser.driver().executeScript(background)).isNotEqualTo(before);

    browser.driver().manage().window().setSize(new Dimension(375, 800));
    for (String page :
        List.of("Volumes", "Buckets", "Keys", "Users", "Access keys", "Audit log", "Overview")) {
      user.click(page);
      eventually().until(() -> user.texts("h1").contains(page) && user.texts(".spinner").isEmpty());
      assertThat(browser.driver().executeScript("return document.body.scrollWidth <= innerWidth"))
          .as(page)
          .isEqualTo(true);
    }
    browser.driver().manage().window().setSize(new Dimension(1280, 900));
  }

  @Test
  @Order(Order.DEFAULT + 1)
  void theOverviewFollowsNodesThatAreKilledAndReturn() throws Exception {
    NodeProcess second = cluster.nodes().get(1);
    NodeProcess third = cluster.nodes().get(2);
    user.sees(SAFE, "Leader", "Follower", "Requests per second");
    eventually().untilAsserted(() -> assertThat(user.texts(".chart canvas")).hasSize(3));

    third.kill();
    user.sees("you cannot lose a server now: n3 is unreachable.", "Unreachable");

    second.kill();
    user.sees("There is no quorum: n1 cannot reach n2 and n3", "Recent events");
    user.forgetSession();
    user.sees("There is no quorum: n1 cannot reach n2 and n3", "Log in");

    cluster.start(second);
    cluster.start(third);
    cluster.awaitReady(Duration.ofMinutes(2));
    user.logIn("root", PASSWORD);
    user.sees(SAFE);
  }

  @Test
  @Order(Order.DEFAULT + 3)
  void withoutAuthenticationItOpensAtOnceAndNoticesThatItsNodeIsGone() throws Exception {
    root.access().disable();
    user.forgetSession();
    user.sees("Authentication is off", SAFE);

    cluster.nodes().getFirst().kill();
    user.sees("n1, which serves this page, does not respond.");
    user.click("n2");
    user.sees("n1 is unreachable", "As seen by n2");
  }

  private TrivetClient.Builder client() {
    return TrivetClient.builder(cluster.endpoints()).deadline(Duration.ofMinutes(1));
  }

  private String valueOf(String key) {
    return root.keys().get(key).orElseThrow().getValue().toStringUtf8();
  }

  private void putObject(String bucket, String key, String content) throws IOException {
    PutBlobHeader header =
        PutBlobHeader.newBuilder()
            .setBucket(bucket)
            .setKey(key)
            .setContentType("text/html")
            .build();
    root.blobs().put(header, new ByteArrayInputStream(content.getBytes(UTF_8)));
  }

  /** The HTTP status of a GET from the page, with its session. */
  private long statusOf(String path) {
    return Long.parseLong(
        String.valueOf(
            browser
                .driver()
                .executeScript("return fetch(arguments[0]).then((r) => r.status)", path)));
  }

  private static HttpResponse<byte[]> get(String url) throws IOException, InterruptedException {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
          HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofByteArray());
    }
  }
}
