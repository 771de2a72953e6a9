package dev.trivet.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.FreePorts;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
@Tag("long")
final class KubernetesIT {
  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final String PODS = "/registry/pods/default/";

  @TempDir private Path folder;

  @BeforeEach
  void findPrograms() {
    ForeignProgram.KUBE_APISERVER.require();
    ForeignProgram.KUBE_CONTROLLER_MANAGER.require();
    ForeignProgram.KUBECTL.require();
  }

  @Test
  void controllersGoOnWhenOurLeaderIsKilledAndTheServersCacheIsWhatWeHold() throws Exception {
    String address = FreePorts.address();
    try (LocalCluster trivet = LocalCluster.at(folder, 3, List.of())) {
      trivet.startAll();
      trivet.awaitReady(PATIENCE);
      try (TrivetClient client = TestClients.connect(trivet.endpoints());
          ControlPlane plane =
              new ControlPlane(folder.resolve("plane"), address, trivet.endpoints())) {
        plane.start();
        order(plane, "create", "deployment", "web", "--image=none", "--replicas=40");
        awaitPods(plane, client, 40);
        String pod = plane.pods().iterator().next();
        String first = pod.substring(pod.indexOf(' ') + 1);

        String name = client.cluster().status().getLeader();
        NodeProcess leader =
            trivet.nodes().stream()
                .filter(node -> node.name().equals(name))
                .findFirst()
                .orElseThrow();
        leader.kill();
        order(plane, "scale", "deployment", "web", "--replicas=120");
        awaitPods(plane, client, 120);
        trivet.start(leader);
        order(plane, "scale", "deployment", "web", "--replicas=15");
        awaitPods(plane, client, 15);

        Set<String> before = plane.pods();
        plane.replaceServer();
        awaitPods(plane, client, 15);
        assertThat(plane.pods()).isEqualTo(before);

        String past = "/api/v1/pods?limit=1&resourceVersionMatch=Exact&resourceVersion=" + first;
        await("the server has us compact")
            .atMost(PATIENCE)
            .untilAsserted(() ->
                assertThatThrownBy(() -> plane.kubectl("get", "--raw=" + past))
                    .hasMessageContaining("Expired"));
      }
    }
  }

  /** As a user does, who is told that a request timed out while there is no leader. */
  private static void order(ControlPlane plane, String... command) {
    await(String.join(" ", command))
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(() -> isDone(plane, command));
  }

  /** One that timed out may have been carried out. */
  private static boolean isDone(ControlPlane plane, String... command)
      throws IOException, InterruptedException {
    try {
      return !plane.kubectl(command).isEmpty();
    } catch (IOException refusal) {
      return String.valueOf(refusal.getMessage()).contains("already exists");
    }
  }

  private static void awaitPods(ControlPlane plane, TrivetClient client, int count) {
    await(count + " pods, the same in the server's cache and with us")
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(() -> {
          Set<String> seen = plane.pods();
          return seen.size() == count && seen.equals(stored(client));
        });
  }

  private static Set<String> stored(TrivetClient client) {
    return client.keys().stream(Query.prefix(ByteString.copyFromUtf8(PODS)), 100)
        .map(pod ->
            pod.getKey().toStringUtf8().substring(PODS.length()) + " " + pod.getModRevision())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
