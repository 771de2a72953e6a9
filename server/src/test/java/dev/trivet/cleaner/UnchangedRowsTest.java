package dev.trivet.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.state.MemoryBackup;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups that take over ranges of rows. SnapshotModelTest restores such backups. */
final class UnchangedRowsTest {
  private static final int RANGE = 65_536;
  private static final int FILES = 200;

  private final Random random = new Random(1);
  private final TestVolume node = new TestVolume(FeatureLevel.HIGHEST);
  private MemoryBackup backup = node.read(MemoryBackup::new);

  @Test
  void onlyTheRangeOfAChangedFileIsReadAgain() {
    for (int i = 0; i < FILES; i++) {
      write(node.create("old" + i));
    }
    node.skipInodes(RANGE);
    long file = node.create("new");
    long all = node.rowsReadBy(this::backUp);

    write(file);
    long changed = node.rowsReadBy(this::backUp);

    assertThat(all).isGreaterThan(3 * FILES);
    assertThat(changed).isLessThan(FILES / 2);
    assertHasTheCurrentRows();
  }

  @Test
  void aBucketIsReadAgainOnlyAfterOneOfItsObjectsHasChanged() {
    TestBucket changed = TestBucket.create(node, "one");
    TestBucket unchanged = TestBucket.create(node, "one-more");
    for (int i = 0; i < FILES; i++) {
      unchanged.put("k" + i, bytes());
    }
    changed.put("k", bytes());
    changed.put("k", bytes());
    backUp();

    // An old version, which is in a table of its own.
    changed.delete(changed.versions.getFirst());
    long afterDeletion = node.rowsReadBy(this::backUp);
    assertHasTheCurrentRows();
    changed.put("other", bytes());
    backUp();

    assertThat(afterDeletion).isLessThan(FILES / 2);
    assertHasTheCurrentRows();
  }

  @Test
  void nothingIsTakenOverByANodeThatWasRolledBackWithItsMemory() {
    long file = node.create("file");
    backUp();
    backup.moveMarkAhead(1000);

    write(file);
    backUp();

    assertThat(backup.reusedRanges()).isZero();
    assertHasTheCurrentRows();
  }

  @Test
  void nothingIsTakenOverAfterARestart() {
    long file = node.create("file");
    backUp();
    write(file);
    node.flush();

    node.crash();
    backUp();

    assertThat(backup.reusedRanges()).isZero();
    assertHasTheCurrentRows();
  }

  @Test
  void anUnchangedRangeDoesNotKeepTheDeletedDataOfAnother() {
    ByteString kept = bytes();
    ByteString deleted = bytes();
    List<Slice> slices =
        node.upload(List.of(TestVolume.inline(0, kept), TestVolume.inline(0, deleted)));
    var _ = node.write(node.create("kept"), slices.subList(0, 1));
    node.skipInodes(RANGE);
    var _ = node.write(node.create("deleted"), slices.subList(1, 2));
    backUp();
    assertThat(savedData().holds(deleted)).isTrue();

    node.unlink("deleted");
    node.sweep();
    backUp();

    assertThat(savedData().holds(deleted)).isFalse();
    assertThat(savedData().holds(kept)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeletedFileIsLeftOutBeforeItIsSwept(boolean hasOlderSnapshot) {
    if (hasOlderSnapshot) {
      takeSnapshot();
    }
    ByteString kept = bytes();
    ByteString deleted = bytes();
    writeIntoOneExtent(kept, deleted);
    backUp();

    node.unlink("1");
    backUp();

    assertThat(savedData().holds(deleted)).isFalse();
    assertThat(savedData().holds(kept)).isTrue();
  }

  @Test
  void anUnsweptFileOfASnapshotDoesNotKeepTheDeletedDataBesideIt() {
    ByteString kept = bytes();
    ByteString deleted = bytes();
    writeIntoOneExtent(kept, deleted);
    node.unlink("1");
    node.sweep();
    takeSnapshot();

    node.unlink("0");
    backUp();

    assertThat(savedData().holds(deleted)).isFalse();
    assertThat(savedData().holds(kept)).isTrue();
  }

  /** Creates the files "0" and "1". */
  private void writeIntoOneExtent(ByteString first, ByteString second) {
    List<Slice> slices =
        node.upload(List.of(TestVolume.inline(0, first), TestVolume.inline(0, second)));
    var _ = node.write(node.create("0"), slices.subList(0, 1));
    var _ = node.write(node.create("1"), slices.subList(1, 2));
  }

  private void takeSnapshot() {
    SnapshotCommand.Builder create =
        SnapshotCommand.newBuilder()
            .setCreate(CreateSnapshot.newBuilder().setName("s").addVolumes("v"));
    assertThat(node.apply(Command.newBuilder().setVolumeSnapshot(create).build()).hasRefusal())
        .isFalse();
  }

  private void backUp() {
    backup = node.backUpAfter(backup);
  }

  private void assertHasTheCurrentRows() {
    assertThat(backup.rows()).isEqualTo(node.read(rows -> new MemoryBackup(rows, Map.of())).rows());
  }

  private MemoryExtents savedData() {
    MemoryExtents saved = new MemoryExtents();
    backup.chunks().stream()
        .flatMap(chunk -> chunk.getExtentsList().stream())
        .forEach(
            each -> saved.store(backup.content(ExtentId.of(each.getId()), node.extents.files)));
    return saved;
  }

  private void write(long file) {
    var _ = node.write(file, List.of(TestVolume.inline(0, bytes())));
  }

  private ByteString bytes() {
    byte[] bytes = new byte[100];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }
}
