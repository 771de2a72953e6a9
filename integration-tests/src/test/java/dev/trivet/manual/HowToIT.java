package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.TestClients;
import dev.trivet.proto.accesskeys.AccessKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the how-to pages against a node with TLS and authentication, with the client
 * files that the swarm installer writes. Only addresses and placeholders are replaced. The swarm
 * tests run the commands that need Docker.
 */
@Tag("long")
@Timeout(600)
final class HowToIT {
  private static final Pattern BLOCK = Pattern.compile("(?s)```(\\w*)\\n(.*?)```");

  private final Path home;
  private final Installation installation;
  private final LocalCluster provider;

  HowToIT(@TempDir Path home) throws IOException {
    this.home = home;
    this.installation = new Installation(home);
    this.provider =
        LocalCluster.at(
                Files.createDirectory(home.resolve("provider")),
                1,
                List.of("-XX:TieredStopAtLevel=1"))
            .withS3();
  }

  @BeforeEach
  @Timeout(600)
  void install() throws Exception {
    installation.start();
  }

  @AfterEach
  void stop() {
    installation.close();
    provider.close();
  }

  @Test
  void aBucketIsFilledSharedAndGivenToANewUser() throws Exception {
    var _ = ForeignProgram.AWS.require();
    Files.writeString(home.resolve("cat.jpg"), "a cat");
    Files.writeString(home.resolve("dog.jpg"), "a dog");
    Files.writeString(
        home.resolve("policy.json"), blocks("s3.md", "Share a bucket", "json").getFirst());

    installation.writeS3Variables();

    run(commands("s3.md", "Store a first object", "Share a bucket"));
    run("trivet volume create data");
    run(commands("access-control.md", "Add a user", "Owners", "Roles"));

    Files.writeString(home.resolve("app.env"), run(commands("s3.md", "Create an access key")));
    var _ = ForeignProgram.RCLONE.require();
    assertThat(
            run(
                "export $(<app.env); rclone cat :s3,provider=Other,env_auth:photos/cat.jpg --s3-endpoint $AWS_ENDPOINT_URL; aws s3 cp s3://photos/dog.jpg -"))
        .isEqualTo("a cata dog");
    Files.writeString(
        home.resolve("lifecycle.json"), blocks("s3.md", "Expire objects", "json").getFirst());
    assertThat(run(commands("s3.md", "Expire objects"))).contains("\"NoncurrentDays\": 30");
    assertThat(run("trivet blob cat photos/dog.jpg --user app --password-file app.password"))
        .isEqualTo("a dog");
  }

  @Test
  void aSnapshotIsReadClonedAndRolledBackTo() throws Exception {
    run(
        "echo on >config; tar -c ./config | trivet volume import db -; rm config; trivet volume create db-wal");

    run(commands("snapshots.md", "Take a snapshot", "Clone a volume", "Roll back"));
    run(commands("snapshots.md", "Get a file back"));

    assertThat(home.resolve("config")).hasContent("on");
    assertThat(run("trivet volume snapshot ls db -o value"))
        .contains("db@before-upgrade", "db@before-rollback-")
        .doesNotContain("db@nightly");
  }

  @Test
  void theDiagnosticCommandsReachTheNode() throws Exception {
    run("trivet volume inspect missing || true");

    assertThat(run(commands("troubleshooting.md", "Requests fail", "Data is damaged")))
        .contains("grpc_server_handled_total{");
  }

  @Test
  void aBackupIsRestoredInPartsAsAWholeAndOnAStandby() throws Exception {
    String page = "backup-restore.md";
    String accessKey = export(startProvider("backups"));
    run(
        """
        mkdir conf; echo on >conf/app.ini; tar -c conf | trivet volume import db -
        trivet blob cp --create-bucket conf/app.ini trivet:uploads/
        """);

    run(
        accessKey
            + atProvider(
                commands(
                    page,
                    "Make a backup",
                    "Verify and prune",
                    "Restore one volume or bucket",
                    "Restore single files")));
    run(commands("../reference/backups.md", "Keys only"));

    assertThat(home.resolve("restored/conf/app.ini")).hasContent("on");
    String restore = atProvider(blocks(page, "Restore everything", "sh").getLast());
    String variables = restore.substring(0, restore.indexOf('\n') + 1);
    for (String script :
        List.of(restore, variables + commands("recover.md", "Set it up", "Promote it"))) {
      try (Installation second = new Installation(Files.createTempDirectory(home, "second"))) {
        second.start();
        second.run(accessKey + "cp ../backup.key .\n" + script);

        assertThat(
                second.run("trivet put writable yes >&2; trivet volume files cat db:/conf/app.ini"))
            .isEqualTo("on\n");
      }
    }
  }

  @Test
  void anImportedKeyReadsItsImportedBucketWhichSendsEvents() throws Exception {
    var _ = ForeignProgram.AWS.require();
    AccessKey key = startProvider("photos");
    Files.writeString(
        home.resolve("credentials.json"),
        "{\"accessKey\": \"%s\", \"secretKey\": \"%s\"}"
            .formatted(key.getAccessKeyId(), key.getSecretAccessKey()));
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      String script =
          commands("move-in.md", "Import the access keys", "Copy the buckets")
              + commands("s3.md", "Connect a client")
              + commands("bucket-events.md", "Select the events")
              + "aws --endpoint-url \"$AWS_ENDPOINT_URL\" s3 cp s3://photos/old.jpg s3://photos/new.jpg";

      run(
          atProvider(script)
              .replace("export AWS_ACCESS_KEY_ID=... AWS_SECRET_ACCESS_KEY=...\n", export(key))
              .replace("http://worker.example.com:8080/events", receiver.url("/events")));

      await()
          .untilAsserted(() ->
              assertThat(receiver.at("/events"))
                  .anyMatch(event -> event.body().contains("new.jpg")));
    }
  }

  @Test
  void anAlertAndAHeartbeatArrive() throws Exception {
    try (WebhookReceiver receiver = new WebhookReceiver()) {
      run(
          commands("alerts.md", "Send alerts", "Add a heartbeat")
              .replaceAll("https://\\w+\\.example\\.com", receiver.url("")));

      assertThat(receiver.at("/my-topic")).isNotEmpty();
      await().untilAsserted(() -> assertThat(receiver.at("/ping/my-check")).isNotEmpty());
    }
  }

  @Test
  void filesAreImportedCopiedAndExportedWithoutAMount() throws Exception {
    run(
        "mkdir site out; echo home >site/index.html; SOURCE=site TARGET=out\n"
            + commands("migrate-volumes.md", "Import a directory")
            + commands(
                "volume-files.md",
                "Copy files in",
                "List, print and copy out",
                "Find an earlier version")
            + commands("migrate-volumes.md", "Export a volume"));

    assertThat(home.resolve("out/index.html")).hasContent("home");
    assertThat(home.resolve("out/www/index.html")).hasContent("home");
  }

  /** Starts an S3 server outside the installation, whose bucket has the object old.jpg. */
  private AccessKey startProvider(String bucket) throws Exception {
    provider.startAll();
    provider.awaitReady(Duration.ofMinutes(2));
    Path content = Files.writeString(home.resolve("old.jpg"), "a photo");
    try (TrivetClient client = TestClients.connect(provider.endpoints())) {
      client.blobs().createBucket(bucket);
      var _ = client.blobs().put(bucket, "old.jpg", () -> Files.newInputStream(content));
      return client.access().createAccessKey("customer");
    }
  }

  private String atProvider(String script) {
    return script.replaceAll(
        "https://(s3|minio)\\.example\\.com(:9000)?",
        "http://" + provider.s3Endpoints().getFirst());
  }

  private static String export(AccessKey key) {
    return "export AWS_ACCESS_KEY_ID='%s' AWS_SECRET_ACCESS_KEY='%s'\n"
        .formatted(key.getAccessKeyId(), key.getSecretAccessKey());
  }

  private String run(String printed) throws IOException, InterruptedException {
    return installation.run(printed);
  }

  private static String commands(String page, String... headings) throws IOException {
    StringBuilder script = new StringBuilder();
    for (String heading : headings) {
      blocks(page, heading, "sh").forEach(script::append);
    }
    return script.toString();
  }

  private static List<String> blocks(String page, String heading, String language)
      throws IOException {
    Matcher section =
        Pattern.compile("(?s)\n###? " + Pattern.quote(heading) + "\n(.*?)(?=\n##|\\z)")
            .matcher(Files.readString(Path.of("../docs/how-to", page)));
    assertThat(section.find()).as("%s has the section '%s'", page, heading).isTrue();
    List<String> blocks =
        BLOCK
            .matcher(section.group(1))
            .results()
            .filter(block -> block.group(1).equals(language))
            .map(block -> block.group(2))
            .toList();
    assertThat(blocks).as("the %s blocks of '%s'", language, heading).isNotEmpty();
    return blocks;
  }
}
