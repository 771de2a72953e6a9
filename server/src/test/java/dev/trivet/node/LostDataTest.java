package dev.trivet.node;

import static dev.trivet.node.StoredSamples.extentFile;
import static dev.trivet.node.StoredSamples.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.api.monitor.Scrape;
import dev.trivet.proto.api.AdminGrpc;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.ClusterStatusRequest;
import dev.trivet.proto.api.DeleteBlobRequest;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.console.Verdict;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("system")
final class LostDataTest {
  @Test
  void theVerdictReportsLostDataWithoutAScrubUntilItIsDeleted(@TempDir Path directory)
      throws Exception {
    try (InProcessCluster cluster = new InProcessCluster(directory, 1)) {
      StoredSamples samples = new StoredSamples(cluster.channel("n1"));
      samples.createBucket();
      samples.putBlob("lost");
      Path file = extentFile(directory.resolve("n1"), "lost");
      cluster.stop("n1");

      Files.delete(file);
      cluster.start("n1");

      patiently()
          .untilAsserted(
              () -> assertThat(verdict(cluster).getSummary()).startsWith("Data is lost"));
      assertThat(verdict(cluster).getDetailsList()).noneMatch(line -> line.contains("copying"));
      Scrape scrape =
          patiently()
              .until(
                  () -> Scrape.of(cluster.addresses("n1").client()),
                  page -> page.sum("trivet_verdict_finding", "finding=data_lost") == 2);
      assertThat(scrape.sum("trivet_verdict")).isEqualTo(2);
      assertThat(scrape.sum("trivet_verdict_finding", "finding=backup_missing")).isEqualTo(1);

      var _ =
          BlobsGrpc.newBlockingStub(cluster.channel("n1"))
              .deleteBlob(
                  DeleteBlobRequest.newBuilder()
                      .setBucket(StoredSamples.BUCKET)
                      .setKey("lost")
                      .build());

      assertThat(verdict(cluster).getFindingsList())
          .map(Finding::getKind)
          .doesNotContain(Finding.Kind.DATA_LOST);
    }
  }

  private static Verdict verdict(InProcessCluster cluster) {
    return AdminGrpc.newBlockingStub(cluster.channel("n1"))
        .status(ClusterStatusRequest.getDefaultInstance())
        .getVerdict();
  }
}
