package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.ApiCluster;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.TestClients;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
final class MountTrainingIT {
  @Test
  void theTrainingStoresItsFilesThroughTheMountsFileSystem() throws IOException {
    try (ApiCluster cluster = new ApiCluster(List.of(TokenKind.SIMPLE));
        TrivetClient client = TestClients.connect(List.of(cluster.endpoints()))) {
      var _ = cluster.leader().replica.propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST)).join();
      var _ = client.volumes().create("database", 0, true);

      long commits = MountTraining.run(client, "database", Duration.ZERO);

      assertThat(commits).isOne();
      await()
          .untilAsserted(() ->
              assertThat(client.volumes().get("database").getUsedBytes())
                  .isEqualTo((9 << 20) + 8192));
    }
  }

  @Test
  void theTrainingOfSharedMountsUpdatesAFileInTurn() throws IOException {
    try (ApiCluster cluster = new ApiCluster(List.of(TokenKind.SIMPLE));
        TrivetClient client = TestClients.connect(List.of(cluster.endpoints()))) {
      var _ = cluster.leader().replica.propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST)).join();
      var _ =
          client
              .volumes()
              .create(CreateVolumeRequest.newBuilder().setName("site").setShared(true).build());

      long updates = SharedTraining.run(client, "site", Duration.ZERO);

      assertThat(updates).isEqualTo(2);
      try (FileSystem volume = TrivetFileSystems.open(client, "site", Map.of())) {
        byte[] session = Files.readAllBytes(volume.getPath("/session"));
        assertThat(ByteBuffer.wrap(session).getLong()).isEqualTo(updates);
      }
    }
  }
}
