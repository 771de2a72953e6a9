package dev.trivet.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.state.volumes.index.SpaceTotals;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the rows that the same change costs in stores whose sizes are a factor of ten apart. */
@Tag("system")
final class BackgroundCostTest {
  private static final int SMALL = 1_000;
  private static final int LARGE = 10 * SMALL;
  private static final int PAGES_PER_EXTENT = 100;
  private static final ByteString PAGE = ByteString.copyFrom(new byte[16]);

  @ParameterizedTest
  @ValueSource(ints = {FeatureLevel.LAYOUT, FeatureLevel.HIGHEST})
  void aNewLeadersCleanerReadsOnlyWhatChanged(int levelOfTheData) {
    assertSameCost(pages -> {
      TestVolume node = new TestVolume(levelOfTheData);
      long file = node.create("file");
      write(node, file, 0, pages);
      node.upgrade();
      node.sweep();
      write(node, file, 20, 180);

      long rows = node.rowsReadBy(() -> node.clean(node.cleaner(CleanerPolicy.DEFAULT)));

      assertThat(node.extents.uploadedBytes).isEqualTo(40L * PAGE.size());
      return rows;
    });
  }

  @Test
  void packingAndEmptyingPacksReadOnlyWhatChanged() {
    assertSameCost(size -> {
      TestVolume node = new TestVolume(FeatureLevel.HIGHEST);
      TestBucket bucket = TestBucket.create(node, "bucket");
      ByteString object = ByteString.copyFrom(new byte[4 << 10]);
      Runnable clean = () -> node.clean(node.cleaner(CleanerPolicy.DEFAULT));
      IntStream.range(0, 300).forEach(i -> bucket.put("first" + i, object));
      clean.run();
      IntStream.range(0, size * 3 / 10).forEach(i -> bucket.put("more" + i, object));
      clean.run();
      node.extents.uploadedBytes = 0;
      List.copyOf(bucket.versions.subList(0, 200)).forEach(bucket::delete);
      IntStream.range(0, 300).forEach(i -> bucket.put("new" + i, object));

      long rows = node.rowsReadBy(clean);

      assertThat(node.extents.uploadedBytes).isEqualTo((100L + 300) * object.size());
      return rows;
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {FeatureLevel.LAYOUT, FeatureLevel.HIGHEST})
  void deletingASnapshotReadsOnlyTheRowsThatWereSavedForIt(int levelOfTheData) {
    assertSameCost(pages -> {
      TestVolume node = new TestVolume(levelOfTheData);
      long file = node.create("file");
      write(node, file, 0, pages);
      for (String name : List.of("older", "expired", "newer")) {
        snapshot(node, name);
        write(node, file, 0, name.equals("expired") ? PAGES_PER_EXTENT : pages);
      }
      node.upgrade();
      node.sweep();
      int extents = node.extents.files.size();
      Command.Builder delete = Command.newBuilder();
      delete.getVolumeSnapshotBuilder().getDeleteBuilder().setVolume("v").setName("expired");
      node.accept(delete);

      long rows = node.rowsReadBy(node::sweep);

      assertThat(node.extents.files).hasSize(extents - 1);
      return rows;
    });
  }

  @Test
  void furtherSnapshotsCostAScrubOnlyTheirSavedRows() {
    assertSameCost(pages -> {
      TestVolume node = new TestVolume(FeatureLevel.HIGHEST);
      long file = node.create("file");
      write(node, file, 0, pages);
      IntStream.range(0, pages / 20).forEach(i -> node.create("f" + i));
      snapshot(node, "first");
      long withOne = node.rowsReadBy(node::assertScrubIsClean);
      for (int i = 0; i < 20; i++) {
        write(node, file, i, i + 1);
        snapshot(node, "s" + i);
      }

      return node.rowsReadBy(node::assertScrubIsClean) - withOne;
    });
  }

  @Test
  void aStepOfTheBackfillIsBounded() {
    assertSameCost(pages -> {
      TestVolume node = new TestVolume(FeatureLevel.LAYOUT);
      write(node, node.create("file"), 0, pages);
      long most = node.rowsReadBy(node::upgrade);
      while (!node.read(SpaceIndex::isComplete)) {
        most = Math.max(most, node.rowsReadBy(() -> node.sweepRows(500)));
      }
      return most;
    });
  }

  @Test
  void theIndexAddsAtMostTwoKeysToAnOverwrittenPageAndNoneToARewrittenInlineOne() {
    List<Long> without = rowsWrittenByOverwrites(FeatureLevel.LAYOUT);
    List<Long> with = rowsWrittenByOverwrites(FeatureLevel.HIGHEST);

    // The first command also changes the volume's totals.
    assertThat(with).containsExactly(without.getFirst() + 2 * 10 + 1, without.getLast());
  }

  @Test
  void theSweepOfOneVolumeDoesNotWaitForAnother() {
    TestVolume node = new TestVolume(FeatureLevel.HIGHEST);
    write(node, node.create("file"), 0, SMALL);
    node.unlink("file");
    node.switchToNew("later");
    write(node, node.create("file"), 0, 10);
    node.unlink("file");
    long later = node.record().getId();

    node.sweepRows(20);
    node.sweepRows(20);

    assertThat(node.read(rows -> SpaceTotals.of(rows, later)).liveBytes()).isZero();
    assertThat(node.read(VolumeQueries::hasSweepBacklog)).isTrue();
  }

  @Test
  void theCleanerServesVolumesInTurns() {
    TestVolume node = new TestVolume(FeatureLevel.HIGHEST);
    for (String name : List.of("a", "b")) {
      node.switchToNew(name);
      long file = node.create("file");
      write(node, file, 0, 100);
      write(node, file, 0, 76);
    }
    List<Long> moved = new ArrayList<>();
    node.proposals =
        command -> {
          if (command.hasMoveSlices()) {
            moved.add(command.getMoveSlices().getVolumeId());
          }
          return node.apply(command);
        };

    node.clean(node.cleaner(CleanerPolicy.EAGER));

    assertThat(moved).startsWith(2L, 3L, 2L, 3L, 2L, 3L);
  }

  /** Overwrites ten scattered pages with inline data, twice. */
  private static List<Long> rowsWrittenByOverwrites(int level) {
    TestVolume node = new TestVolume(level);
    long file = node.create("file");
    write(node, file, 0, SMALL);
    List<Long> counts = new ArrayList<>();
    for (String text : List.of("a", "b")) {
      ByteString bytes = ByteString.copyFromUtf8(text.repeat(PAGE.size()));
      long before = node.disk.rowsWritten();
      var _ =
          node.write(
              file,
              IntStream.range(0, 10).mapToObj(i -> page(1 + i * PAGES_PER_EXTENT, bytes)).toList());
      counts.add(node.disk.rowsWritten() - before);
    }
    return counts;
  }

  /** Allows a tenth more, because the larger store misses its cache of rows more often. */
  private static void assertSameCost(IntToLongFunction rowsAtSize) {
    long small = rowsAtSize.applyAsLong(SMALL);
    long large = rowsAtSize.applyAsLong(LARGE);
    assertThat(large).as("rows read in the larger store").isBetween(1L, small + small / 10);
  }

  private static void write(TestVolume node, long file, int fromPage, int toPage) {
    for (int first = fromPage; first < toPage; first += PAGES_PER_EXTENT) {
      IntStream numbers = IntStream.range(first, Math.min(toPage, first + PAGES_PER_EXTENT));
      var _ =
          node.write(file, node.upload(numbers.mapToObj(number -> page(number, PAGE)).toList()));
    }
  }

  private static Slice page(long number, ByteString bytes) {
    return TestVolume.inline(number * PAGE.size(), bytes);
  }

  private static void snapshot(TestVolume node, String name) {
    Command.Builder command = Command.newBuilder();
    command.getVolumeSnapshotBuilder().getCreateBuilder().addVolumes("v").setName(name);
    node.accept(command);
  }
}
