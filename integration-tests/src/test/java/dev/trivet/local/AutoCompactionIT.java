package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The options of a real node, with authentication on. */
@Tag("system")
final class AutoCompactionIT {
  @Test
  void aNodeDiscardsOldRevisionsAndKeepsTheCurrentValue(@TempDir Path directory) throws Exception {
    NodeProcess.Addresses at = NodeProcess.Addresses.free();
    NodeProcess node = new NodeProcess("n1", directory.resolve("n1"), at, List.of());
    Path password = Files.writeString(directory.resolve("password"), "root-password");
    try (LocalCluster cluster = LocalCluster.of(List.of(node), List.of("-XX:TieredStopAtLevel=1"));
        TrivetClient client =
            TrivetClient.builder(cluster.endpoints())
                .user("root", "root-password")
                .deadline(Duration.ofSeconds(30))
                .connect()) {
      List<String> command = new ArrayList<>(cluster.java());
      command.addAll(List.of("serve", "--name=n1", "--data-dir=" + node.directory()));
      command.addAll(
          List.of("--client=" + at.client(), "--raft=" + at.raft(), "--peer=" + at.peer()));
      command.add("--initial-cluster=n1=%s/%s/%s".formatted(at.raft(), at.peer(), at.client()));
      command.addAll(List.of("--root-password-file=" + password, "--auto-compaction-retention=1s"));
      node.start(command);
      cluster.awaitReady(Duration.ofMinutes(3));

      long first = client.keys().put("key", "old").getHeader().getRevision();
      var _ = client.keys().put("key", "new");

      Query old = Query.key(ByteString.copyFromUtf8("key")).revision(first);
      await()
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.keys().range(old)).hasMessageContaining("compacted"));
      assertThat(client.keys().get("key").orElseThrow().getValue().toStringUtf8()).isEqualTo("new");
      assertThat(client.cluster().status().getMembers(0).getHasAutoCompaction()).isTrue();
    }
  }
}
