package dev.trivet.node;

import static dev.trivet.node.StoredSamples.extentFile;
import static dev.trivet.node.StoredSamples.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.scrub.AffectedData;
import dev.trivet.proto.scrub.GetScrubRequest;
import dev.trivet.proto.scrub.ScrubGrpc;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.proto.scrub.ScrubStatus;
import dev.trivet.proto.scrub.StartScrubRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Scrubs of three real nodes whose extent files are damaged. */
@Timeout(300)
@Tag("system")
final class ScrubTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir Path directory = Path.of("");

  @Test
  void aScrubRepairsWhatItCanAndNamesWhatIsLost() throws Exception {
    try (InProcessCluster cluster = new InProcessCluster(directory, 3)) {
      StoredSamples samples = new StoredSamples(cluster.channel("n1"));
      samples.createBucket();
      samples.putBlob("repaired");
      samples.putBlob("lost");
      var _ = samples.putFile("data");
      var scrub = ScrubGrpc.newBlockingStub(cluster.channel("n1"));
      awaitVerdict(scrub, ScrubStatus.Verdict.NEVER_RUN);
      List<Path> doomed = new ArrayList<>();
      for (String node : NODES) {
        var _ = extentFile(directory.resolve(node), "repaired");
        doomed.add(extentFile(directory.resolve(node), "lost"));
        doomed.add(extentFile(directory.resolve(node), "data"));
      }

      damage(extentFile(directory.resolve("n2"), "repaired"));
      ScrubStatus repaired = run(scrub);

      assertThat(repaired.getVerdict()).as("%s", repaired).isEqualTo(ScrubStatus.Verdict.CLEAN);
      assertThat(repaired.getMembersList())
          .extracting(ScrubReport::getCheckedExtents, ScrubReport::getRepairedExtents)
          .containsExactly(tuple(3L, 0L), tuple(3L, 1L), tuple(3L, 0L));

      cluster.stop("n2");
      awaitVerdict(scrub, ScrubStatus.Verdict.INCOMPLETE);
      cluster.start("n2");
      awaitVerdict(scrub, ScrubStatus.Verdict.CLEAN);

      for (Path file : doomed) {
        damage(file);
      }
      ScrubStatus damaged = run(scrub);

      assertThat(damaged.getVerdict()).isEqualTo(ScrubStatus.Verdict.DAMAGED);
      assertThat(damaged.getAffectedList())
          .extracting(AffectedData::getKind, AffectedData::getName, AffectedData::getIsLost)
          .containsExactly(
              tuple(AffectedData.Kind.FILE, "data:/dir/file", true),
              tuple(AffectedData.Kind.BLOB, "samples/lost", true));
      assertThat(damaged.getMembersList()).allMatch(member -> member.getProblemCount() == 0);
      var admin = AdminGrpc.newBlockingStub(cluster.channel("n1"));
      patiently()
          .until(
              () ->
                  admin.status(ClusterStatusRequest.getDefaultInstance()).getVerdict().getSummary(),
              summary -> summary.startsWith("Data is lost"));
    }
  }

  @Test
  @Tag("long")
  void aCopyThatCannotBeFetchedIsDegradedAndNotLost() throws Exception {
    try (InProcessCluster cluster = new InProcessCluster(directory, 3)) {
      StoredSamples samples = new StoredSamples(cluster.channel("n1"));
      samples.createBucket();
      // Ratis ignores the vote of a node whose log is still empty.
      new StoredSamples(cluster.channel("n2")).createBucket();
      cluster.stop("n3");
      samples.putBlob("short");
      cluster.blockExtents("n3");
      cluster.start("n3");
      var admin = AdminGrpc.newBlockingStub(cluster.channel("n3"));
      patiently()
          .until(() ->
              new StoredSamples(cluster.channel("n3")).hasBlob("short")
                  && admin.status(ClusterStatusRequest.getDefaultInstance()).getMissingExtents()
                      == 1);

      ScrubStatus status = run(ScrubGrpc.newBlockingStub(cluster.channel("n3")));

      assertThat(status.getVerdict()).isEqualTo(ScrubStatus.Verdict.DEGRADED);
      assertThat(status.getAffectedList())
          .extracting(AffectedData::getName, AffectedData::getIsLost)
          .containsExactly(tuple("samples/short", false));
    }
  }

  private static ScrubStatus run(ScrubGrpc.ScrubBlockingStub scrub) {
    var _ = scrub.startScrub(StartScrubRequest.getDefaultInstance());
    return patiently()
        .until(
            () -> scrub.getScrub(GetScrubRequest.getDefaultInstance()),
            status -> status.getVerdict() != ScrubStatus.Verdict.RUNNING);
  }

  private static void awaitVerdict(ScrubGrpc.ScrubBlockingStub scrub, ScrubStatus.Verdict verdict) {
    patiently()
        .until(() -> scrub.getScrub(GetScrubRequest.getDefaultInstance()).getVerdict() == verdict);
  }

  private static void damage(Path extent) throws IOException {
    byte[] bytes = Files.readAllBytes(extent);
    bytes[1_000] ^= 1;
    Files.write(extent, bytes);
  }
}
