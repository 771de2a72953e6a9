package dev.trivet.node;

import static dev.trivet.node.StoredSamples.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.node.generation.GenerationFile;
import dev.trivet.node.recovery.Recovery;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.recovery.GenerationRecord;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real nodes that start on data directories which must not be used any more. */
@Timeout(300)
@Tag("system")
final class OutdatedDirectoryTest {
  @TempDir Path directory = Path.of("");

  @Test
  void anOlderCopyDoesNotHelpALaggingNodeToLoseAWrite() throws Exception {
    try (InProcessCluster cluster = new InProcessCluster(directory, 3)) {
      StoredSamples samples = new StoredSamples(cluster.channel("n1"));
      samples.createBucket();
      cluster.stop("n2");
      Directories.linkTree(directory.resolve("n2"), directory.resolve("image"));
      long inImage = record("image").getGeneration();
      cluster.start("n2");
      patiently()
          .until(
              () -> record("n3").getWitnessedOrDefault(record("n2").getIncarnation(), 0) > inImage);
      cluster.stop("n3");
      samples.putBlob("acknowledged");
      cluster.stop("n1");
      cluster.loseDisk("n2");
      assertThat(cluster.fatalError("n2")).as("after an ordinary restart").isNull();

      Files.move(directory.resolve("image"), directory.resolve("n2"));
      cluster.start("n2");
      cluster.start("n3");

      patiently().until(() -> cluster.fatalError("n2") != null);
      assertThat(cluster.fatalError("n2")).hasMessageContaining("older copy");
      // n2 is left running: even so it must not form a quorum with n3.
      var admin = AdminGrpc.newBlockingStub(cluster.channel("n3"));
      patiently()
          .during(Duration.ofSeconds(3))
          .until(
              () -> admin.status(ClusterStatusRequest.getDefaultInstance()).getLeader().isEmpty());
      cluster.start("n1");
      patiently().until(() -> new StoredSamples(cluster.channel("n3")).hasBlob("acknowledged"));
      assertThat(cluster.fatalError("n1")).isNull();
      assertThat(cluster.fatalError("n3")).isNull();
    }
  }

  @Test
  void formerMembersStopWhenTheyMeetTheRecoveredNode() throws Exception {
    try (InProcessCluster cluster = new InProcessCluster(directory, 2)) {
      StoredSamples samples = new StoredSamples(cluster.channel("n1"));
      samples.createBucket();
      cluster.stop("n1");
      try (Recovery recovery = Recovery.prepare(directory.resolve("n1"), 0)) {
        assertThat(recovery.report().getWarningsList())
            .singleElement()
            .asString()
            .contains("the address of n2");
        recovery.commit();
      }

      cluster.start("n1");

      patiently().until(() -> cluster.fatalError("n2") != null);
      assertThat(cluster.fatalError("n2")).hasMessageContaining("trivet cluster recover");
      samples.putBlob("after");
      var status =
          AdminGrpc.newBlockingStub(cluster.channel("n1"))
              .status(ClusterStatusRequest.getDefaultInstance());
      assertThat(status.getMembersList()).extracting(MemberStatus::getName).containsExactly("n1");
      cluster.stop("n2");
      cluster.start("n2");
      assertThatThrownBy(() -> cluster.stop("n2")).hasMessageContaining("must not vote again");
    }
  }

  private GenerationRecord record(String name) throws IOException {
    return new GenerationFile(directory.resolve(name)).read();
  }
}
