package dev.trivet.console;

import static dev.trivet.console.ConsoleUser.eventually;
import static dev.trivet.console.SecureCluster.PASSWORD;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.FreePorts;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The console with client certificates, signed tokens, several nodes, and a proxy before S3. */
@Tag("long")
final class ConsoleSetupsIT {
  private static final List<String> FLAGS = List.of("-XX:TieredStopAtLevel=1");

  @TempDir private Path directory;

  @Test
  void aClientCertificateAdmitsTheBrowserButLogsNobodyIn() throws Exception {
    TestCertificates ca = new TestCertificates(directory, "ca").sign("node").sign("root");
    ca.openssl(
        List.of("pkcs12", "-export", "-in", "root.pem", "-inkey", "root.key"),
        List.of("-out", "root.p12", "-passout", "pass:"));
    String store = "sql:" + Files.createDirectories(directory.resolve(".pki/nssdb"));
    run(ForeignProgram.CERTUTIL, "-N", "--empty-password", "-d", store);
    run(ForeignProgram.PK12UTIL, "-i", "root.p12", "-W", "", "-d", store);
    try (LocalCluster cluster = LocalCluster.at(directory, 1, FLAGS);
        Browser browser = Browser.start(directory)) {
      cluster.start(
          cluster.nodes().getFirst(),
          List.of(),
          List.of(
              "--cert=" + ca.certificate("node"),
              "--key=" + ca.key("node"),
              "--client-ca=" + ca.authority()));
      try (TrivetClient root =
          client(cluster)
              .trust(ca.authority())
              .certificate(ca.certificate("root"), ca.key("root"))
              .connect()) {
        enableAuthentication(root);
        SecureConsole.addUser(root, "app");
        root.volumes().create("of-root", 0, false);
      }
      ConsoleUser user = new ConsoleUser(browser, "https://" + cluster.endpoints().getFirst());

      user.open("volumes");

      user.sees("Log in");
      user.logInUntil("app", PASSWORD, "No volumes");
      assertThat(user.texts(".account .name")).containsExactly("app");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"simple", "jwt,sign-method=HS256,priv-key=FILE"})
  void aSessionAndItsEndAndTheAuditLogReachEveryNode(String tokens) throws Exception {
    Path key = Files.writeString(directory.resolve("token.key"), "k".repeat(64));
    try (LocalCluster cluster = LocalCluster.at(directory, 3, FLAGS);
        Browser browser = Browser.start(directory)) {
      for (NodeProcess node : cluster.nodes()) {
        cluster.start(
            node, List.of(), List.of("--auth-token=" + tokens.replace("FILE", key.toString())));
      }
      cluster.awaitReady(Duration.ofMinutes(2));
      try (TrivetClient anonymous = client(cluster).connect()) {
        enableAuthentication(anonymous);
      }
      ConsoleUser first = new ConsoleUser(browser, cluster.endpoints().get(0));
      ConsoleUser second = new ConsoleUser(browser, cluster.endpoints().get(1));
      first.logIn("root", PASSWORD);
      first.click("Roles");
      first.click("Create role");
      first.fill("Name", "made-on-n1");
      first.submit("Create");

      second.open("audit");
      second.sees("made-on-n1");
      String cookie = second.cookie();
      assertThat(statusOfListing(cluster.endpoints().get(2), cookie)).isEqualTo(200);
      second.click("Log out");
      second.sees("Log in");

      for (String node : cluster.endpoints()) {
        eventually().until(() -> statusOfListing(node, cookie) == 401);
      }
    }
  }

  @Test
  void aLinkWorksThroughAProxyUntilItIsRevoked() throws Exception {
    String address = "http://" + FreePorts.address();
    try (LocalCluster cluster = LocalCluster.at(directory, 1, FLAGS).withS3();
        Browser browser = Browser.start(directory)) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      try (TrivetClient anonymous = client(cluster).connect()) {
        anonymous.blobs().createBucket("photos");
        var _ =
            anonymous
                .blobs()
                .put("photos", "a b", () -> new ByteArrayInputStream("cat".getBytes(UTF_8)));
        enableAuthentication(anonymous);
      }
      Files.writeString(
          directory.resolve("Caddyfile"),
          "{\n admin off\n}\n%s {\n bind 127.0.0.1\n reverse_proxy %s\n}\n"
              .formatted(address, cluster.s3Endpoints().getFirst()));
      Process proxy = start(ForeignProgram.CADDY, "run");
      try {
        ConsoleUser user = new ConsoleUser(browser, cluster.endpoints().getFirst());
        user.logIn("root", PASSWORD);
        user.open("object?name=photos&key=a+b");
        user.click("Share");
        user.fill("S3 address", address);
        user.click("Create link");
        HttpRequest.Builder link = HttpRequest.newBuilder(URI.create(user.valueOf("Link")));
        user.submit("Done");
        eventually().ignoreExceptions().until(() -> send(link).body().equals("cat"));

        user.checksLayout("object-links");
        user.click("Revoke");
        user.submit("Revoke");

        assertThat(send(link).statusCode()).isEqualTo(403);
      } finally {
        proxy.destroyForcibly().waitFor();
      }
    }
  }

  private static TrivetClient.Builder client(LocalCluster cluster) {
    return TrivetClient.builder(cluster.endpoints()).deadline(Duration.ofMinutes(1));
  }

  private static void enableAuthentication(TrivetClient client) {
    eventually().ignoreExceptions().until(() -> client.volumes().list().isEmpty());
    SecureConsole.addUser(client, "root");
    client.access().grantRole("root", "root");
    client.access().enable();
  }

  private static int statusOfListing(String node, String cookie) throws Exception {
    return send(HttpRequest.newBuilder(URI.create("http://" + node + "/ui/api/Blobs/ListBuckets"))
            .headers("Cookie", cookie, "X-Trivet-Console", "1")
            .POST(BodyPublishers.ofString("{}")))
        .statusCode();
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request.build(), BodyHandlers.ofString());
    }
  }

  private void run(ForeignProgram program, String... arguments) throws Exception {
    assertThat(start(program, arguments).waitFor()).as(program.name()).isZero();
  }

  private Process start(ForeignProgram program, String... arguments) throws IOException {
    ProcessBuilder process = new ProcessBuilder(arguments);
    process.command().addFirst(program.require().toString());
    process.environment().put("HOME", directory.toString());
    return process
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve(program + ".log").toFile())
        .start();
  }
}
