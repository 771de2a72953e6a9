package dev.trivet.node;

import static dev.trivet.node.StoredSamples.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.node.recovery.Recovery;
import dev.trivet.node.recovery.Rejoin;
import dev.trivet.proto.api.AddMemberRequest;
import dev.trivet.proto.api.AddStorageMemberRequest;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.scrub.GetScrubRequest;
import dev.trivet.proto.scrub.ScrubGrpc;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.proto.scrub.ScrubStatus;
import dev.trivet.proto.scrub.StartScrubRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Recovery of a cluster in which no member has all extents. */
@Timeout(600)
@Tag("long")
final class GrownRecoveryTest {
  private static final List<String> BLOBS =
      IntStream.range(0, 48).mapToObj(i -> "blob-" + i).toList();

  @TempDir Path directory = Path.of("");

  @Test
  void aSurvivorRejoinsWithTheExtentsThatTheRecoveredMemberLacks() throws Exception {
    try (InProcessCluster cluster = new InProcessCluster(directory, 3)) {
      var admin = AdminGrpc.newBlockingStub(cluster.channel("n1"));
      StoredSamples samples = new StoredSamples(cluster.channel("n1"));
      samples.createBucket();
      BLOBS.forEach(samples::putBlob);
      cluster.start("n4");
      patiently()
          .until(() ->
              admin
                      .addStorageMember(AddStorageMemberRequest.newBuilder().setName("n4").build())
                      .getMembersCount()
                  == 4);
      patiently()
          .until(
              () -> admin.status(ClusterStatusRequest.getDefaultInstance()).getLayout(),
              layout -> layout.getMembersCount() == 4 && layout.getMovesLeft() == 0);
      patiently().until(() -> extentFiles() == 3L * BLOBS.size());
      cluster.loseDisk("n2");
      cluster.loseDisk("n3");
      cluster.stop("n1");
      cluster.stop("n4");

      try (Recovery recovery = Recovery.prepare(directory.resolve("n1"), 0)) {
        assertThat(recovery.report().getAffectedList())
            .isNotEmpty()
            .noneMatch(data -> data.getIsLost());
        recovery.commit();
      }
      try (Rejoin rejoin = Rejoin.prepare(directory.resolve("n4"))) {
        rejoin.commit(cluster.addresses("n4"));
      }
      cluster.start("n1");
      cluster.start("n4");
      add(admin, "n4");

      for (String blob : BLOBS) {
        patiently().until(() -> samples.hasBlob(blob));
      }
      samples.putBlob("afterwards");
      for (String name : List.of("n2", "n3")) {
        cluster.start(name);
        add(admin, name);
      }
      var scrub = ScrubGrpc.newBlockingStub(cluster.channel("n1"));
      patiently()
          .until(
              () -> {
                ScrubStatus status = scrub.getScrub(GetScrubRequest.getDefaultInstance());
                if (status.getVerdict() != ScrubStatus.Verdict.RUNNING) {
                  var _ = scrub.startScrub(StartScrubRequest.getDefaultInstance());
                }
                return status;
              },
              status ->
                  status.getVerdict() == ScrubStatus.Verdict.CLEAN
                      && status.getMembersList().stream()
                              .mapToLong(ScrubReport::getCheckedExtents)
                              .sum()
                          == 3L * (BLOBS.size() + 1));
    }
  }

  private static void add(AdminGrpc.AdminBlockingStub admin, String name) {
    patiently()
        .until(() ->
            admin.addMember(AddMemberRequest.newBuilder().setName(name).build()).getMembersCount()
                > 1);
  }

  private long extentFiles() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".extent")).count();
    }
  }
}
