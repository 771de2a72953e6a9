package dev.trivet.cleaner;

import static dev.trivet.cleaner.TestVolume.inline;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.common.ByteRanges;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.erasure.ErasureRecord;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.state.MemoryBackup;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.Erasures;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deleted and lost data in extents that are mostly live: on the disks, and in backups. */
final class RewritingTest {
  private static final int SIZE = 8192;

  private final Random random = new Random(1);
  private final TestVolume node = new TestVolume(FeatureLevel.HIGHEST);
  private final TestBucket bucket = TestBucket.create(node, "bucket");
  private final Cleaner cleaner = node.cleaner(CleanerPolicy.DEFAULT);

  @Test
  void aDeletedBlobLeavesAnIdleClusterWithinSevenDays() {
    TestBucket.Stored deleted = pack().get(7);
    bucket.delete(deleted);

    idle(Duration.ofDays(5));
    assertThat(node.extents.holds(deleted.bytes())).isTrue();
    idle(Duration.ofDays(2));

    assertThat(node.extents.holds(deleted.bytes())).isFalse();
    bucket.assertMatchesModel();
    node.assertScrubIsClean();
  }

  @Test
  void steadyDeletionsRewriteAPackOnceInSixDays() {
    var _ = pack();
    long packedBytes = node.extents.uploadedBytes;

    for (int i = 0; i < 4 * 11; i++) {
      bucket.delete(bucket.versions.getFirst());
      idle(Duration.ofHours(6));
    }

    assertThat(node.extents.uploadedBytes - packedBytes).isBetween(1L, packedBytes);
  }

  @Test
  void copiesThatShareAPackNeitherHideNorKeepADeletedBlob() {
    List<TestBucket.Stored> packed = pack();
    TestBucket other = TestBucket.create(node, "other");
    packed.subList(1, 150).forEach(each -> other.copy(each.key(), bucket, each));
    // The copy makes up for the deleted blob in the pack's count of live bytes.
    bucket.copy("copy", bucket, packed.get(1));
    bucket.delete(packed.getFirst());

    assertThat(backupHolds(packed.getFirst().bytes())).isFalse();
    ErasureRecord erasure = erase(false);

    assertThat(node.extents.holds(packed.getFirst().bytes())).isFalse();
    assertThat(erasure.getSkippedExtents()).isZero();
    bucket.assertMatchesModel();
    other.assertMatchesModel();
  }

  @ParameterizedTest
  @ValueSource(strings = {"unlink", "empty", "truncate", "overwrite", "snapshot"})
  void whatASmallFileHasLostLeavesBackupsAndDisks(String how) {
    ByteString secret = bytes(SIZE);
    ByteString kept = bytes(300_000);
    long gone = node.create("gone");
    long other = node.create("other");
    List<Slice> slices = node.upload(List.of(inline(0, secret), inline(0, kept)));
    var _ = node.write(gone, slices.subList(0, 1));
    var _ = node.write(other, slices.subList(1, 2));

    switch (how) {
      case "unlink" -> node.unlink("gone");
      case "empty" -> node.truncate(gone, 0);
      case "truncate" -> node.truncate(gone, 10);
      case "overwrite" -> node.write(gone, List.of(inline(0, bytes(SIZE))));
      default -> deleteBehindASnapshot(secret);
    }
    node.sweep();

    assertThat(backupHolds(secret)).isFalse();
    assertThat(backupHolds(kept)).isTrue();
    idle(Duration.ofDays(7));
    assertThat(node.extents.holds(secret)).isFalse();
    assertThat((Object) node.content(other)).isEqualTo(kept);
    node.assertScrubIsClean();
  }

  /** The snapshot outlives the file, and the extent in which the file was. */
  private void deleteBehindASnapshot(ByteString secret) {
    Command.Builder snapshot = Command.newBuilder();
    snapshot.getVolumeSnapshotBuilder().getCreateBuilder().addVolumes("v").setName("s");
    node.accept(snapshot);
    node.unlink("gone");
    node.sweep();
    var _ = erase(true);
    assertThat(backupHolds(secret)).isTrue();
    snapshot.getVolumeSnapshotBuilder().getDeleteBuilder().setVolume("v").setName("s");
    node.accept(snapshot);
  }

  @Test
  void aBackupLacksADeletedFileThatIsNotSweptYet() {
    ByteString secret = bytes(SIZE);
    var _ = node.write(node.create("gone"), node.upload(List.of(inline(0, secret))));

    node.unlink("gone");

    assertThat(backupHolds(secret)).isFalse();
  }

  @Test
  void aLargeFileThatIsOverwrittenInPlaceIsCopiedOnlyOnRequest() {
    ByteString old = bytes(2 << 20);
    long file = node.create("database");
    var _ = node.write(file, node.upload(List.of(inline(0, old))));
    var _ = node.write(file, List.of(inline(SIZE, bytes(SIZE))));
    ByteString content = node.content(file);

    idle(Duration.ofDays(7));
    var _ = erase(false);
    assertThat(node.extents.uploadedBytes).isZero();
    var _ = erase(true);

    assertThat(node.extents.holds(old.substring(SIZE, 2 * SIZE))).isFalse();
    assertThat((Object) node.content(file)).isEqualTo(content);
  }

  @Test
  void aBlobThatIsDeletedWhileItIsPackedIsErasedToo() {
    IntStream.range(0, 200).forEach(i -> bucket.put("k" + i, bytes(SIZE)));
    TestBucket.Stored deleted = bucket.versions.getFirst();
    node.proposals =
        command -> {
          if (bucket.versions.contains(deleted)) {
            bucket.delete(deleted);
          }
          return node.apply(command);
        };
    node.clean(cleaner);

    idle(Duration.ofDays(7));

    assertThat(node.extents.holds(deleted.bytes())).isFalse();
  }

  @Test
  void theReadableBlobsAndFilesOfDamagedExtentsAreRescued() {
    TestBucket.Stored lost = pack().get(100);
    ExtentId pack = damage(bucket.location(lost));
    ByteString kept = bytes(SIZE);
    long file = node.create("kept");
    List<Slice> slices = node.upload(List.of(inline(0, bytes(300_000)), inline(0, kept)));
    var _ = node.write(node.create("lost"), slices.subList(0, 1));
    var _ = node.write(file, slices.subList(1, 2));
    ExtentId extent = damage(slices.getFirst());

    node.clean(cleaner);

    assertThat(bucket.versions)
        .filteredOn(each -> SliceCopier.extentOf(bucket.location(each)).equals(pack))
        .containsExactly(lost);
    assertThat(SliceCopier.extentOf(node.slices(file).getFirst())).isNotEqualTo(extent);
    assertThat((Object) node.content(file)).isEqualTo(kept);
    assertThat(erase(false).getSkippedExtents()).isOne();
    bucket.delete(lost);
    node.sweep();
    assertThat(node.extents.files).doesNotContainKey(pack);
    bucket.assertMatchesModel();
  }

  @Test
  void aBackupRefersToADamagedPackOnlyForTheLostBlob() {
    Slice lost = bucket.location(pack().get(100));
    long offset = lost.getExtent().getOffset();
    ByteRanges bad = ByteRanges.of(List.of(new ByteRanges.Range(offset, offset + SIZE)));

    MemoryBackup backup =
        node.read(rows -> new MemoryBackup(rows, Map.of(SliceCopier.extentOf(lost), bad)));

    assertThat(extentsOf(backup).map(ExtentSize::getSizeBytes))
        .containsExactlyInAnyOrder(200L * SIZE, 199L * SIZE);
  }

  private ExtentId damage(Slice slice) {
    node.extents.badBlocks.put(SliceCopier.extentOf(slice), slice.getExtent().getOffset());
    return SliceCopier.extentOf(slice);
  }

  private List<TestBucket.Stored> pack() {
    IntStream.range(0, 200).forEach(i -> bucket.put("k" + i, bytes(SIZE)));
    node.clean(cleaner);
    assertThat(node.extents.files).hasSize(1);
    return List.copyOf(bucket.versions);
  }

  private void idle(Duration time) {
    for (long hour = 0; hour < time.toHours(); hour++) {
      node.pass(Duration.ofHours(1));
      node.clean(cleaner);
    }
    node.unlinkGarbage();
  }

  private ErasureRecord erase(boolean withOverwritten) {
    Command.Builder start = Command.newBuilder();
    start.getErasureBuilder().getStartBuilder().setWithOverwritten(withOverwritten);
    node.accept(start);
    node.clean(cleaner);
    node.sweep();
    ErasureRecord erasure = node.read(Erasures::last);
    assertThat(Erasures.isRewriting(erasure)).isFalse();
    return erasure;
  }

  private boolean backupHolds(ByteString bytes) {
    MemoryBackup backup = node.read(rows -> new MemoryBackup(rows, Map.of()));
    MemoryExtents saved = new MemoryExtents();
    extentsOf(backup)
        .forEach(
            each -> saved.store(backup.content(ExtentId.of(each.getId()), node.extents.files)));
    return saved.holds(bytes);
  }

  private static Stream<ExtentSize> extentsOf(MemoryBackup backup) {
    return backup.chunks().stream().flatMap(chunk -> chunk.getExtentsList().stream()).distinct();
  }

  private ByteString bytes(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
