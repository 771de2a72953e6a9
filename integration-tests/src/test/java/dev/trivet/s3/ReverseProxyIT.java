package dev.trivet.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Ports;
import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import dev.trivet.proto.accesskeys.AccessKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Traefik with the configuration that the manual prints, in front of a node that uses TLS. */
@Timeout(400)
@Tag("long")
final class ReverseProxyIT {
  private static final Path HOW_TO = Path.of("../docs/how-to/s3-proxy.md");
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @TempDir private Path directory;

  @Test
  void signedRequestsPassThroughTraefikToTheNodeThatIsUp() throws Exception {
    String traefik = ForeignProgram.TRAEFIK.require().toString();
    String[] program = ChildProcess.withBoto3("s3/proxy_client.py");
    TestCertificates ca = new TestCertificates(directory, "ca").sign("node").sign("proxy");
    try (LocalCluster cluster =
        LocalCluster.at(directory, 1, List.of("-XX:TieredStopAtLevel=1")).withS3()) {
      NodeProcess node = cluster.nodes().getFirst();
      cluster.start(
          node, List.of(), List.of("--cert=" + ca.certificate("node"), "--key=" + ca.key("node")));
      AccessKey key =
          await()
              .atMost(LIMIT)
              .ignoreExceptions()
              .until(() -> createKey(cluster, ca), Objects::nonNull);
      int port = Ports.free(1).getFirst();
      configure(port, node);
      String endpoint = "https://localhost:" + port;

      Process proxy =
          new ProcessBuilder(traefik, "--configfile", "traefik.yml")
              .directory(directory.toFile())
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve("traefik.log").toFile())
              .start();
      try {
        awaitHealthChecks(endpoint, ca);
        ProcessBuilder client = ChildProcess.s3Client(directory, endpoint, key, program);
        client.environment().put("AWS_CA_BUNDLE", ca.authority().toString());
        ChildProcess.run(client, directory.resolve("client.log"));
      } finally {
        proxy.destroyForcibly().waitFor();
      }
    }
  }

  private static AccessKey createKey(LocalCluster cluster, TestCertificates ca) {
    try (TrivetClient client =
        TestClients.builder(cluster.endpoints()).trust(ca.authority()).connect()) {
      return client.access().createAccessKey("app");
    }
  }

  /** Writes the manual's files with addresses on loopback, of which only the node's is up. */
  private void configure(int proxyPort, NodeProcess node) throws IOException {
    String s3Port = node.s3Endpoint().split(":", -1)[1];
    Map<String, String> addresses =
        Map.of(
            "\":443\"", "127.0.0.1:" + proxyPort,
            "`s3.example.com`", "`localhost`",
            "10.0.0.1:9000", node.s3Endpoint(),
            "10.0.0.2:9000", "127.0.0.2:" + s3Port,
            "10.0.0.3:9000", "127.0.0.3:" + s3Port,
            "port: 2379", "port: " + node.endpoint().split(":", -1)[1]);
    String page = Files.readString(HOW_TO);
    for (Map.Entry<String, String> address : addresses.entrySet()) {
      assertThat(page).contains(address.getKey());
      page = page.replace(address.getKey(), address.getValue());
    }
    // On a loaded machine, the node must not count as down for being slow.
    page = page.replace("timeout: 2s", "timeout: 30s");
    for (String file : List.of("traefik.yml", "routes.yml")) {
      Files.writeString(
          directory.resolve(file), page.split("# " + file + "\n", -1)[1].split("```", -1)[0]);
    }
  }

  /** Traefik takes the addresses in turn, so three replies in a row mean that it skips two. */
  private void awaitHealthChecks(String endpoint, TestCertificates ca) {
    String curl = ForeignProgram.CURL.require().toString();
    ProcessBuilder threeRequests =
        new ProcessBuilder(
            curl,
            "-sS",
            "--noproxy",
            "*",
            "--cacert",
            ca.authority().toString(),
            endpoint + "/?[1-3]");
    await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(250))
        .untilAsserted(() ->
            assertThat(ChildProcess.run(threeRequests, directory.resolve("curl.log")))
                .as(Files.readString(directory.resolve("traefik.log")))
                .matches("(?s)(.*<Code>AccessDenied</Code>.*){3}"));
  }
}
