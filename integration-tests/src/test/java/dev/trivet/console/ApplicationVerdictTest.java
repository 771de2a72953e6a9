package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.api.webhooks.WebhookReceiver;
import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.CommandRun;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.NodeTls;
import dev.trivet.node.SpaceLimits;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.NodeConditions;
import dev.trivet.proto.api.RestoreRequest;
import dev.trivet.proto.console.Finding;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What stops an application is a finding of a real node's verdict, until it is cured. */
@Tag("system")
final class ApplicationVerdictTest {
  private final Path directory;
  private volatile UnaryOperator<NodeOptions> settings = options -> options;
  private InProcessCluster cluster;
  private TrivetClient client;

  ApplicationVerdictTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @BeforeEach
  void start() {
    cluster = new InProcessCluster(directory, 1, options -> settings.apply(options));
    cluster.awaitStart("n1");
    client = connect().connect();
    eventually()
        .ignoreExceptions()
        .until(() -> client.cluster().status().getFeatureLevel() == FeatureLevel.HIGHEST);
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aFullVolumeOrBucketIsNamedToItsReadersAndToWebhooks() throws Exception {
    SecureConsole.addUser(client, "root");
    SecureConsole.addUser(client, "alice");
    client.access().grantRole("root", "root");
    client.access().grantRole("alice", "bucket-creator");
    client.access().enable();
    try (TrivetClient root = connect().user("root", SecureCluster.PASSWORD).connect();
        WebhookReceiver receiver = new WebhookReceiver();
        HttpClient browser = HttpClient.newHttpClient()) {
      runAs("root", "volume create shop_db --quota 100k");
      runAs("alice", "bucket create photos");
      runAs("root", "bucket update photos --quota 100k");
      assertThat(runAs("root", "cluster status")).doesNotContain("quota");

      var _ = root.blobs().put("photos", "a", () -> new ByteArrayInputStream(new byte[95 << 10]));
      try (MountedFiles files = new MountedFiles(root, "shop_db")) {
        assertThatThrownBy(
                () -> {
                  for (int i = 0; i < 200; i++) {
                    files.write(files.file(MountedFiles.ROOT, "f" + i), "x".repeat(400));
                  }
                })
            .hasMessageContaining("quota");
      }

      assertThat(runAs("root", "cluster status"))
          .contains("Volume shop_db has used up its quota", "Bucket photos has used 95%");
      assertThat(runAs("alice", "cluster status"))
          .contains("A volume has used up its quota", "Bucket photos has used 95%")
          .doesNotContain("shop_db");
      String ofRoot = logIn(browser, "root");
      String ofAlice = logIn(browser, "alice");
      for (int i = 0; i < 3; i++) {
        assertThat(overview(browser, ofRoot)).contains("shop_db");
        assertThat(overview(browser, ofAlice)).contains("A volume").doesNotContain("shop_db");
      }
      runAs("root", "webhook set ops " + receiver.url("/alerts") + " --delay 1s");
      eventually().until(() -> !receiver.at("/alerts").isEmpty());
      assertThat(receiver.at("/alerts").getFirst().body()).contains("Volume shop_db has used up");

      runAs("root", "volume update shop_db --quota 1m");
      runAs("root", "bucket update photos --quota 0");
      assertThat(runAs("root", "cluster status")).doesNotContain("quota");
    }
  }

  @Test
  void aBackupOnTheNodesOwnServerIsAWarningUnlessItIsCopiedElsewhere() {
    String backUp = "backup create --no-encryption --repo " + directory.resolve("backups");

    run(backUp);
    assertThat(run("cluster status")).contains("The backups are only on the cluster's own servers");

    run(backUp + " --offsite");
    run(backUp);
    assertThat(kinds()).containsExactly(Finding.Kind.TOO_FEW_VOTERS);
  }

  @Test
  void anInterruptedRestoreIsCritical() {
    RestoreRequest.Builder head = RestoreRequest.newBuilder();
    head.getPartBuilder().getHeadBuilder().setId(1).setRevision(5);
    assertThat(kinds()).doesNotContain(Finding.Kind.RESTORE_UNFINISHED);

    var _ = AdminGrpc.newBlockingStub(client.channel()).restore(head.build());

    assertThat(run("cluster status")).contains("CRITICAL: A restore has not finished");
  }

  @Test
  void accessKeysOfAnotherSecretFileAreReported() throws Exception {
    restartWithSecret("the first secret of the nodes");
    client.access().addUserWithoutPassword("app");
    var _ = client.access().createAccessKey("app");
    assertThat(kinds()).doesNotContain(Finding.Kind.ACCESS_KEYS_UNUSABLE);

    restartWithSecret("the second secret of the nodes");
    assertThat(kinds()).contains(Finding.Kind.ACCESS_KEYS_UNUSABLE);

    client.access().deleteAccessKey(client.access().accessKeys("app").getFirst().getAccessKeyId());
    assertThat(kinds()).doesNotContain(Finding.Kind.ACCESS_KEYS_UNUSABLE);
  }

  @Test
  void aNodeReportsItsStoreQuotaAndACaThatExpiresBeforeItsCertificate() throws Exception {
    TestCertificates files = new TestCertificates(directory, "ca").sign("node");
    files.openssl(
        List.of("req", "-x509", "-key", "ca.key", "-days", "2", "-subj", "/CN=ca"),
        List.of("-out", "ca.pem"));
    Certificates peer =
        Certificates.read(
            new TlsFiles(files.certificate("node"), files.key("node"), files.authority()),
            InstantSource.system());

    restart(options -> options.with(new NodeTls(null, peer)).with(new SpaceLimits(1 << 30, 0)));

    NodeConditions reported = client.cluster().status().getMembers(0).getConditions();
    assertThat(reported.getStoreQuotaBytes()).isEqualTo(1 << 30);
    assertThat(reported.getCertificatesList())
        .singleElement()
        .matches(ca -> ca.getIsCa() && ca.getPort().equals("peer"))
        .extracting(ca -> Duration.ofMillis(ca.getNotAfterMillis() - ca.getNotBeforeMillis()))
        .isEqualTo(Duration.ofDays(2));
  }

  private void restartWithSecret(String text) throws Exception {
    ClusterSecret secret = ClusterSecret.of(text);
    restart(o -> new NodeOptions(o.name(), o.data(), o.addresses(), "", secret, o.initial()));
  }

  private void restart(UnaryOperator<NodeOptions> changed) throws Exception {
    cluster.stop("n1");
    settings = changed;
    cluster.start("n1");
    eventually()
        .ignoreExceptions()
        .until(() -> client.cluster().status().getVerdict().getHasQuorum());
  }

  private List<Finding.Kind> kinds() {
    return client.cluster().status().getVerdict().getFindingsList().stream()
        .map(Finding::getKind)
        .toList();
  }

  /** Returns the session's cookie. */
  private String logIn(HttpClient browser, String user) throws Exception {
    String body = "{\"name\":\"%s\",\"password\":\"%s\"}".formatted(user, SecureCluster.PASSWORD);
    return post(browser, "login", "none=", body)
        .headers()
        .firstValue("set-cookie")
        .orElseThrow()
        .replaceFirst(";.*", "");
  }

  private String overview(HttpClient browser, String cookie) throws Exception {
    return post(browser, "api/Console/GetOverview", cookie, "{}").body();
  }

  private HttpResponse<String> post(HttpClient browser, String path, String cookie, String body)
      throws Exception {
    return browser.send(
        HttpRequest.newBuilder(URI.create("http://" + cluster.endpoint() + "/ui/" + path))
            .version(HttpClient.Version.HTTP_1_1)
            .header("X-Trivet-Console", "1")
            .header("Cookie", cookie)
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private TrivetClient.Builder connect() {
    return TrivetClient.builder(List.of(cluster.endpoint())).deadline(Duration.ofMinutes(1));
  }

  private String runAs(String user, String command) {
    return run(command, "--user=" + user + ":" + SecureCluster.PASSWORD);
  }

  private String run(String command, String... more) {
    String line = command + " --timeout=60 --endpoints=" + cluster.endpoint();
    CommandRun run =
        CommandRun.of(
            Stream.concat(Stream.of(line.split(" ", -1)), Stream.of(more)).toArray(String[]::new));
    assertThat(run.code()).as(run.toString()).isZero();
    return run.out();
  }
}
