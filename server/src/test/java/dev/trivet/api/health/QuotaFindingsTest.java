package dev.trivet.api.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.console.Finding;
import dev.trivet.proto.log.BucketRecord;
import dev.trivet.proto.log.VolumeRecord;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class QuotaFindingsTest {
  private final QuotaFindings quotas = new QuotaFindings(Viewer.ROOT);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0             | 5000         | 0   |
          -1            | 5000         | 0   |
          100000        | 89999        | 0   |
          100000        | 90000        | 0   | Volume db has used 90% of its quota
          100000        | 0            | 180 | Volume db has used 92% of its quota
          100000        | 99000        | 0   | Volume db has used up its quota, so writes to it fail
          100000        | 200000       | 0   | Volume db has used up its quota, so writes to it fail
          1000000000000 | 995000000000 | 0   | Volume db has used 99% of its quota
          """)
  void aVolumesFilesAndInodesCount(long quota, long used, long inodes, String expected) {
    quotas.add(volume("db", quota, used).toBuilder().setInodeCount(inodes).build());

    assertThat(quotas.findings())
        .map(Finding::getText)
        .isEqualTo(Stream.ofNullable(expected).toList());
  }

  @Test
  void aBucketsOldVersionsAndUploadsCount() {
    quotas.add(
        BucketRecord.newBuilder()
            .setName("photos")
            .setQuotaBytes(300)
            .setSizeBytes(100)
            .setOldVersionBytes(100)
            .setUploadBytes(100)
            .build());

    assertThat(quotas.findings()).map(Finding::getKind).containsExactly(Finding.Kind.QUOTA_FULL);
    assertThat(quotas.findings().getFirst().getNextStep()).contains("bucket update photos --quota");
  }

  @Test
  void onlyTheFullestAreListed() {
    for (int i = 0; i < 50; i++) {
      quotas.add(volume("v" + i, 1000, 900 + i));
    }

    assertThat(quotas.findings()).hasSize(10);
    assertThat(quotas.findings().getFirst().getText()).startsWith("Volume v49 ");
  }

  @Test
  void snapshotsOverTheirLimitAndAnEarlyDropAreReported() {
    VolumeRecord.Builder dropped = volume("dropped", 100, 0).toBuilder();
    dropped.getSnapshotsBuilder().setDroppedEarlyMillis(1);
    List<VolumeRecord> volumes =
        List.of(
            volume("below", 100, 0).toBuilder().setSnapshotBytes(300).build(),
            volume("unlimited", 0, 0).toBuilder().setSnapshotBytes(301).build(),
            volume("over", 100, 0).toBuilder().setSnapshotBytes(301).build(),
            dropped.build());

    assertThat(SnapshotFindings.of(volumes, Viewer.ROOT, 2))
        .map(Finding::getSubject)
        .containsExactly("volume over", "volume dropped");
    assertThat(SnapshotFindings.of(volumes, Viewer.ANONYMOUS, Duration.ofDays(2).toMillis()))
        .map(Finding::getText)
        .containsExactly("The snapshots of a volume hold more than their limit");
  }

  private static VolumeRecord volume(String name, long quota, long used) {
    return VolumeRecord.newBuilder().setName(name).setQuotaBytes(quota).setUsedBytes(used).build();
  }
}
