package dev.trivet.chaos.large;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.NodeProcess;
import dev.trivet.node.Node;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.bootstrap.IdentityFile;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.Member;
import dev.trivet.proto.scrub.GetScrubRequest;
import dev.trivet.proto.scrub.ScrubGrpc;
import dev.trivet.proto.scrub.ScrubStatus;
import dev.trivet.proto.scrub.StartScrubRequest;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class GeneratorTest {
  @TempDir Path directory;

  /** The second check of the removal begins where the first one found a shortage. */
  @Test
  void threeGeneratedNodesServeAndEachMembershipCheckCoversAllTheirExtents() throws Exception {
    DataSet data = new DataSet(22_000);
    List<NodeProcess> generated = Generator.generate(data, 3, directory);
    try (Node _ = start(generated.get(0));
        Node _ = start(generated.get(1));
        Node _ = start(generated.get(2));
        DataClient client = new DataClient(data, generated.getFirst().endpoint())) {
      client.checkObjects();
      client.checkFiles(DataSet.volume(0));
      await().until(client::hasAllExtents);

      long lost = 0;
      for (String partition : List.of("extents/ff", "extents/00")) {
        lost +=
            requireNonNull(generated.getFirst().directory().resolve(partition).toFile().list())
                .length;
        for (NodeProcess node : generated.subList(0, 2)) {
          Directories.deleteTree(node.directory().resolve(partition));
          // A file in its place prevents repairs.
          Files.createFile(node.directory().resolve(partition));
        }
        assertThatThrownBy(() -> client.trivet().cluster().remove("n3"))
            .hasMessageContaining(" " + lost + " extents");
      }
    }
  }

  @Test
  void generatedDataPassesAScrubAndIsCleanedOnlyWhereItWasOverwritten() throws Exception {
    DataSet data = new DataSet(20_000);
    NodeProcess node = Generator.generate(data, 1, directory).getFirst();
    try (Node _ = start(node);
        DataClient client = new DataClient(data, node.endpoint())) {
      client.checkObjects();
      double liveBytes = (double) client.overwrite();

      await()
          .untilAsserted(() ->
              assertThat(client.metric("trivet_cleaner_moved_bytes_total")).isEqualTo(liveBytes));

      client.checkFiles(DataSet.volume(0));
      var scrub = ScrubGrpc.newBlockingStub(client.trivet().channel());
      var _ = scrub.startScrub(StartScrubRequest.getDefaultInstance());
      await()
          .until(
              () -> scrub.getScrub(GetScrubRequest.getDefaultInstance()).getVerdict(),
              ScrubStatus.Verdict.CLEAN::equals);
    }
  }

  @Test
  void aDirectoryWithFilesIsLeftAlone() throws IOException {
    Files.createFile(directory.resolve("precious"));

    assertThatThrownBy(() -> Generator.generate(DataSet.parse("1,000"), 1, directory))
        .hasMessageContaining("is not empty");
    assertThat(directory.toFile().list()).containsExactly("precious");
  }

  private static Node start(NodeProcess node) throws IOException, InterruptedException {
    Member self = new IdentityFile(node.directory()).read().self();
    var addresses =
        new InitialMember.Addresses(self.raftAddress(), self.peerAddress(), self.clientAddress());
    return Node.start(
        new NodeOptions(
            self.name(),
            node.directory(),
            addresses,
            "",
            ClusterSecret.NONE,
            List.of(new InitialMember(self.name(), addresses))),
        _ -> {});
  }
}
