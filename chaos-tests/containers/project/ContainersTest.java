import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Throwables;
import dev.trivet.client.TrivetClient;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.testcontainers.TrivetCluster;
import dev.trivet.testcontainers.TrivetContainer;
import dev.trivet.testcontainers.internal.NodeAddress;
import dev.trivet.testcontainers.internal.Startup;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.startupcheck.OneShotStartupCheckStrategy;

/** What the manual promises besides its two complete examples. */
class ContainersTest {
  @Test
  void aNodeAvoidsATakenPortAndServesEveryKindOfClient() throws Exception {
    try (ServerSocket taken = new ServerSocket(NodeAddress.next().clientPort() + 2);
        Network network = Network.newNetwork();
        TrivetContainer trivet = new TrivetContainer().withNetwork(network)) {
      trivet.start();
      TrivetClient client = trivet.getClient();

      assertNotEquals("localhost:" + taken.getLocalPort(), trivet.getEndpoint());
      assertS3(client, trivet.getS3Endpoint(), trivet.getAccessKey(), trivet.getSecretKey());
      assertReachable(client, network, List.of(trivet.getNetworkEndpoint()));
      // MANUAL java-files.md java 1
      URI uri = URI.create("trivet://" + trivet.getEndpoint() + "/data");
      try (FileSystem volume = FileSystems.newFileSystem(uri, Map.of())) {
        assertEquals("hello", Files.readString(volume.getPath("/notes/greeting.txt")));
      }
    }
  }

  @Test
  void everyFaultReplacesTheLeaderAndCanBeUndone() throws Exception {
    try (Network network = Network.newNetwork();
        TrivetCluster trivet = new TrivetCluster().withNetwork(network)) {
      trivet.start();
      TrivetClient client = trivet.getClient();

      assertFailover(trivet, trivet::pause, trivet::resume);
      assertFailover(trivet, trivet::disconnect, trivet::reconnect);
      assertFailover(trivet, trivet::pause, trivet::restart);
      trivet.getNodes().forEach(trivet::kill);
      assertFails("no leader", trivet::awaitLeader);
      trivet.getNodes().forEach(trivet::restart);
      trivet.awaitHealthy();

      assertEquals(3, client.keys().get("faults").orElseThrow().getVersion());
      assertS3(
          client, trivet.getS3Endpoints().getLast(), trivet.getAccessKey(), trivet.getSecretKey());
      assertReachable(client, network, trivet.getNetworkEndpoints());
      assertFails("[n1, n2, n3]", () -> trivet.kill("n4"));
    }
  }

  @Test
  void mistakesAreExplained() {
    assertFails("call start()", new TrivetContainer()::getClient);
    assertFails("docker build -t trivet:absent", new TrivetContainer("trivet:absent")::start);
    assertFails("--nonsense", new TrivetContainer().withOptions("--nonsense")::start);
    assertFails("--nonsense", new TrivetCluster().withOptions("--nonsense")::start);
  }

  private static void assertFailover(
      TrivetCluster trivet, Consumer<String> fault, Consumer<String> repair) {
    String leader = trivet.awaitLeader();
    fault.andThen(fault).accept(leader);

    assertNotEquals(leader, trivet.awaitLeader());
    trivet.getClient().keys().put("faults", leader);
    assertFails(leader, trivet::awaitHealthy);

    repair.andThen(repair).accept(leader);
    trivet.awaitHealthy();
  }

  private static void assertS3(TrivetClient client, URI endpoint, String id, String secret)
      throws Exception {
    client.blobs().createBucket("photos");
    Process curl =
        new ProcessBuilder(
                "curl",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "-u" + id + ":" + secret,
                "-Hx-amz-content-sha256: UNSIGNED-PAYLOAD",
                endpoint + "/")
            .start();
    String listing = new String(curl.getInputStream().readAllBytes(), UTF_8);
    assertTrue(listing.contains("<Name>photos</Name>"), listing);
  }

  private static void assertReachable(
      TrivetClient client, Network network, List<String> endpoints) {
    try (GenericContainer<?> service = new GenericContainer<>(Startup.IMAGE)) {
      service
          .withImagePullPolicy(image -> false)
          .withNetwork(network)
          .withEnv(Map.of("TRIVET_ENDPOINTS", String.join(",", endpoints), "TRIVET_TIMEOUT", "60"))
          .withCommand("volume", "create", "from-a-container")
          .withStartupCheckStrategy(new OneShotStartupCheckStrategy().withTimeout(Startup.TIMEOUT))
          .start();
    }
    assertEquals("from-a-container", client.volumes().get("from-a-container").getName());
  }

  private static void assertFails(String text, Executable call) {
    String trace = Throwables.getStackTraceAsString(assertThrows(RuntimeException.class, call));
    assertTrue(trace.contains(text), trace);
  }
}
