package dev.trivet.cleaner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.SpaceAlarm;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.index.SpaceIndex;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What the cleaner does, and when, under the policy of real nodes, on new and upgraded clusters.
 */
@ParameterizedClass
@ValueSource(ints = {FeatureLevel.LAYOUT, FeatureLevel.HIGHEST})
final class CleanerTest {
  private static final int MIB = 1 << 20;
  private static final int PAGE = 64 << 10;

  private final Random random = new Random(1);
  private final ByteString[] pages = {page(), page(), page()};
  private final TestVolume volume;
  private final long file;
  private final Cleaner cleaner;

  CleanerTest(int featureLevel) {
    volume = new TestVolume(featureLevel);
    file = volume.create("file");
    // Below level 7, this leaves a row for the backfill.
    var _ = volume.write(file, List.of(TestVolume.inline(0, ByteString.copyFromUtf8("old"))));
    volume.upgrade();
    volume.sweep();
    cleaner = volume.cleaner(CleanerPolicy.DEFAULT);
  }

  @Test
  void atRestSparseExtentsAreEmptiedAndAdjacentSlicesJoined() {
    writeHotPartAndTail(volume, 20, 15);
    ByteString content = volume.content(file);

    runUntilIdle();

    assertThat(volume.content(file)).isEqualTo(content);
    assertThat(volume.extents.totalBytes()).isEqualTo(content.size());
    assertThat(volume.extents.uploadedBytes).isEqualTo(19 * PAGE);
    // The hot pages, the tail as each of two passes moved it, and the tail's last page.
    assertThat(volume.slices(file)).hasSize(15 + 2 + 1);
  }

  @Test
  void anUnchangedVolumeCostsNoFurtherStep() {
    writeHotPartAndTail(volume, 5, 15);
    runUntilIdle();

    volume.now = volume.now.plus(Duration.ofDays(1));

    assertThat(cleaner.step()).isFalse();
  }

  @Test
  void mostlyLiveExtentsStayAndTheirDeadBytesAreReported() {
    writePages(volume, IntStream.range(0, 16));
    writePages(volume, IntStream.range(0, 8));

    runUntilIdle();

    assertThat(volume.extents.uploadedBytes).isZero();
    assertThat(volume.record().getDeadBytes()).isEqualTo(8 * PAGE);
  }

  @Test
  void underSteadyOverwritesSpaceLevelsOff() {
    int pageCount = 256;
    writePages(volume, IntStream.range(0, pageCount));
    long peakBytes = 0;

    for (int round = 0; round < 150; round++) {
      writePages(volume, random.ints(32, 0, pageCount));
      volume.now = volume.now.plusMillis(100);
      run();
      peakBytes = Math.max(peakBytes, volume.extents.totalBytes());
    }

    assertThat(peakBytes).isLessThan(3L * pageCount * PAGE);
    assertThat(volume.extents.uploadedBytes).isBetween(1L, 150L * 32 * PAGE);
  }

  @Test
  void inlineDataMovesToExtentsButSmallFilesStay() {
    long small = volume.create("small");
    var _ = volume.write(small, List.of(TestVolume.inline(0, ByteString.copyFromUtf8("text"))));
    for (int i = 0; i < 20; i++) {
      var _ = volume.write(file, List.of(TestVolume.inline((long) i * PAGE, pages[i % 3])));
    }
    ByteString content = volume.content(file);

    runUntilIdle();

    assertThat(volume.content(file)).isEqualTo(content);
    assertThat(volume.slices(file)).singleElement().matches(Slice::hasExtent);
    assertThat(volume.slices(small)).singleElement().matches(Slice::hasInline);
  }

  @Test
  void smallExtentsAreMerged() {
    for (int i = 0; i < 20; i++) {
      writePages(volume, IntStream.of(i));
    }

    runUntilIdle();

    assertThat(volume.extents.files).hasSize(1);
  }

  @Test
  void onAFullDiskItCopiesALittleIntoTheReserveAndWaitsForTheSweeper() {
    writeHotPartAndTail(volume, 400, 2);
    volume.freeBytes = 0;
    volume.extents.isFull = true;

    run();
    assertThat(volume.extents.reserveBytes).isEqualTo(16 * MIB);

    runUntilIdle();
    assertThat(volume.extents.totalBytes()).isEqualTo(402 * PAGE);
  }

  @Test
  void theDataOfAnOldReleaseIsIndexedAndCleanedUnderASpaceAlarm() {
    TestVolume old = new TestVolume(FeatureLevel.LAYOUT);
    assertThat(old.create("file")).isEqualTo(file);
    writeHotPartAndTail(old, 20, 15);
    old.freeBytes = 0;
    old.extents.isFull = true;
    old.accept(
        Command.newBuilder()
            .setSpaceAlarm(SpaceAlarm.newBuilder().setMemberId(1).setIsRaised(true)));
    old.accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_6).toBuilder());
    old.sweepRows(1000);
    boolean isIndexedAtLevel9 = old.read(SpaceIndex::isComplete);

    old.upgrade();
    old.sweep();
    old.clean(old.cleaner(CleanerPolicy.DEFAULT));
    old.sweep();

    assertThat(isIndexedAtLevel9).isFalse();
    assertThat(old.extents.totalBytes()).isEqualTo(35 * PAGE);
  }

  @Test
  void itTurnsToTheReserveWhenOtherNodesAreFull() {
    writeHotPartAndTail(volume, 20, 15);
    volume.extents.isFull = true;

    assertThatThrownBy(() -> run()).hasMessageContaining(ErrorCode.NO_SPACE.text());
    runUntilIdle();

    assertThat(volume.extents.reserveBytes).isEqualTo(19 * PAGE);
  }

  @Test
  void anUnreadableExtentDelaysNoOtherAndIsRetried() {
    writeHotPartAndTail(volume, 5, 15);
    volume.extents.unreadable.add(SliceCopier.extentOf(volume.slices(file).get(16)));

    runUntilIdle();
    assertThat(volume.record().getDeadBytes()).isEqualTo(15 * PAGE);

    volume.extents.unreadable.clear();
    runUntilIdle();
    assertThat(volume.extents.totalBytes()).isEqualTo(20 * PAGE);
  }

  @Test
  void aVolumeThatIsPutOffAgainAndAgainIsReportedUntilItIsCleaned() {
    writeHotPartAndTail(volume, 5, 15);
    volume.extents.unreadable.add(SliceCopier.extentOf(volume.slices(file).get(16)));

    runUntilIdle();
    assertThatThrownBy(cleaner::requireNothingStuck).hasMessageContaining("keeps putting off");

    volume.extents.unreadable.clear();
    runUntilIdle();
    cleaner.requireNothingStuck();
  }

  @Test
  void failingCommandsAreReportedFromTheFirstRetryOnAndOnlyByTheLeader() {
    writeHotPartAndTail(volume, 5, 15);
    volume.proposals =
        _ -> {
          throw ErrorCode.NO_LEADER.exception();
        };

    assertThatThrownBy(this::runUntilIdle).isInstanceOf(TrivetException.class);
    cleaner.requireNothingStuck();
    assertThatThrownBy(this::runUntilIdle).isInstanceOf(TrivetException.class);
    assertThat(cleaner.step()).isFalse();
    assertThatThrownBy(cleaner::requireNothingStuck)
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_LEADER));

    volume.isLeader = false;
    assertThat(cleaner.step()).isFalse();
    cleaner.requireNothingStuck();
  }

  @Test
  void unreadableExtentsThatExceedTheBudgetDelayNoOther() {
    writeHotPartAndTail(volume, 300, 2);
    List<ExtentId> sparse =
        volume.slices(file).subList(2, 301).stream().map(SliceCopier::extentOf).sorted().toList();
    volume.extents.unreadable.addAll(sparse.subList(0, 290));
    volume.freeBytes = 0;

    runUntilIdle();

    assertThat(volume.extents.uploadedBytes).isEqualTo(9 * PAGE);
  }

  /** Each round's extent holds the hot pages and one page of the tail, which is never rewritten. */
  private void writeHotPartAndTail(TestVolume target, int rounds, int hotPages) {
    for (int round = 0; round < rounds; round++) {
      writePages(
          target, IntStream.concat(IntStream.range(0, hotPages), IntStream.of(hotPages + round)));
    }
  }

  private void writePages(TestVolume target, IntStream numbers) {
    List<Slice> slices =
        numbers
            .mapToObj(number -> TestVolume.inline((long) number * PAGE, pages[random.nextInt(3)]))
            .toList();
    var _ = target.write(file, target.upload(slices));
  }

  private ByteString page() {
    byte[] bytes = new byte[PAGE];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private void runUntilIdle() {
    for (int i = 0; i < 3; i++) {
      volume.now = volume.now.plusSeconds(20);
      run();
    }
  }

  private void run() {
    for (int steps = 0; cleaner.step(); steps++) {
      assertThat(steps).isLessThan(1000);
    }
    volume.sweep();
  }
}
