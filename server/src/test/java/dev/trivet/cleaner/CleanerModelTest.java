package dev.trivet.cleaner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.MoveSlices;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SliceMove;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.SliceMoves;
import dev.trivet.state.volumes.SliceScan;
import dev.trivet.state.volumes.SliceScan.FileSlice;
import dev.trivet.state.volumes.index.SliceKey;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.testing.Seeds;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Seeded programs of writes, truncations, deletions, cleaner steps and crashes, compared with byte
 * arrays. The cleaner's commands are also raced by writes, lost, delayed and duplicated. Two thirds
 * of the programs start without the space index, and build it on their way.
 */
final class CleanerModelTest {
  private static final int PROGRAMS =
      Math.max(10, Integer.getInteger("trivet.programs", 10_000) / 50);
  private static final int STEPS = 400;
  private static final int FILE_BYTES = 3_000;

  @Test
  void cleaningChangesNoFileAndLeavesNoExtentBehind() {
    runAll((_, command) -> command);
  }

  @Test
  void findsACleanerThatMovesSlicesWhichWereOverwrittenMeanwhile() {
    assertThatThrownBy(() -> runAll(CleanerModelTest::withCurrentSources))
        .hasStackTraceContaining("content of file");
  }

  /** The planted bug: each move passes apply's check, whatever was copied. */
  private static MoveSlices withCurrentSources(TestVolume volume, MoveSlices command) {
    MoveSlices.Builder planted = command.toBuilder();
    for (int i = 0; i < command.getMovesCount(); i++) {
      SliceMove move = command.getMoves(i);
      SliceKey key = new SliceKey(0, move.getContent(), move.getOffset());
      FileSlice now =
          volume
              .read(rows -> Optional.ofNullable(SliceScan.find(rows, command.getVolumeId(), key)))
              .orElse(null);
      if (now != null && now.slice().getLength() == move.getLength()) {
        planted.setMoves(i, SliceMoves.moveOf(now.content(), now.slice()));
      }
    }
    return planted.build();
  }

  private static void runAll(BiFunction<TestVolume, MoveSlices, MoveSlices> bug) {
    for (long seed : Seeds.takeWithFixed(PROGRAMS)) {
      try {
        new Program(seed, bug).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  /** What a file must hold, and its attributes after the last change by the mount. */
  private record ModelFile(ByteString content, Attributes attributes) {
    ModelFile(byte[] bytes, Attributes attributes) {
      this(ByteString.copyFrom(bytes), attributes);
    }

    byte[] bytes() {
      return content.toByteArray();
    }

    long inode() {
      return attributes.getInode();
    }
  }

  private static final class Program {
    private final Random random;
    private final BiFunction<TestVolume, MoveSlices, MoveSlices> bug;
    private final TestVolume volume;
    private final int upgradeStep;
    private final Map<String, ModelFile> files = new TreeMap<>();
    private final List<Command> delayed = new ArrayList<>();

    /** Uploads whose command was lost. The sweeper finds those by their age. */
    private final Set<ExtentId> orphans = new HashSet<>();

    private Cleaner cleaner;

    Program(long seed, BiFunction<TestVolume, MoveSlices, MoveSlices> bug) {
      this.random = new Random(seed);
      this.bug = bug;
      this.volume = new TestVolume(seed % 3 == 0 ? FeatureLevel.HIGHEST : FeatureLevel.LAYOUT);
      this.upgradeStep = Math.floorMod(seed, 3) * STEPS / 6;
      this.cleaner = volume.cleaner(CleanerPolicy.EAGER);
    }

    void run() {
      volume.proposals = this::proposeUnreliably;
      for (int i = 0; i < STEPS; i++) {
        if (i == upgradeStep) {
          volume.upgrade();
        }
        step();
        compare();
        if (i % 20 == 0) {
          volume.assertScrubIsClean();
        }
      }
      delayed.forEach(this::deliver);
      volume.proposals = this::deliver;
      volume.sweep();
      cleaner = volume.cleaner(CleanerPolicy.EAGER);
      for (int steps = 0; cleaner.step(); steps++) {
        assertThat(steps).as("the cleaner comes to rest").isLessThan(10_000);
      }
      volume.sweep();
      volume.extents.files.keySet().removeAll(orphans);
      compare();
      assertCompact();

      files.keySet().forEach(volume::unlink);
      volume.sweep();
      assertThat(volume.extents.files).isEmpty();
    }

    private void step() {
      int choice = random.nextInt(100);
      if (choice < 25) {
        changeFile();
      } else if (choice < 35) {
        volume.sweepRows(2);
      } else if (choice < 90) {
        stepCleaner();
      } else if (choice < 94) {
        volume.sweep();
      } else if (choice < 96) {
        volume.flush();
      } else if (choice < 97) {
        volume.crash();
        cleaner = volume.cleaner(CleanerPolicy.EAGER);
      } else if (!delayed.isEmpty()) {
        var _ = deliver(delayed.remove(random.nextInt(delayed.size())));
      }
    }

    private void stepCleaner() {
      volume.isLeader = random.nextInt(100) != 0;
      try {
        var _ = cleaner.step();
      } catch (TrivetException e) {
        assertThat(e.code()).isIn(ErrorCode.OUTCOME_UNKNOWN, ErrorCode.NOT_LEADER);
      }
      volume.isLeader = true;
    }

    private Outcome proposeUnreliably(Command command) {
      while (random.nextBoolean()) {
        changeFile();
      }
      switch (random.nextInt(15)) {
        case 0 -> throw ErrorCode.NOT_LEADER.exception();
        case 1 -> {
          if (command.hasMoveSlices()) {
            orphans.add(ExtentId.of(command.getMoveSlices().getExtentId()));
          }
          throw ErrorCode.OUTCOME_UNKNOWN.exception();
        }
        case 2 -> {
          delayed.add(command);
          throw ErrorCode.OUTCOME_UNKNOWN.exception();
        }
        case 3 -> delayed.add(command);
        default -> {}
      }
      return deliver(command);
    }

    private Outcome deliver(Command command) {
      return volume.apply(
          command.hasMoveSlices()
              ? command.toBuilder()
                  .setMoveSlices(bug.apply(volume, command.getMoveSlices()))
                  .build()
              : command);
    }

    private void changeFile() {
      String name = "f" + random.nextInt(3);
      ModelFile file =
          files.computeIfAbsent(
              name, _ -> new ModelFile(new byte[0], volume.attributes(volume.create(name))));
      int choice = random.nextInt(30);
      if (choice == 0) {
        volume.unlink(name);
        files.remove(name);
      } else if (choice < 3) {
        int size = random.nextInt(3) == 0 ? 0 : random.nextInt(FILE_BYTES);
        files.put(
            name,
            new ModelFile(Arrays.copyOf(file.bytes(), size), volume.truncate(file.inode(), size)));
      } else {
        files.put(name, write(file));
      }
    }

    /** Half of the writes are whole pages, so that slices of equal shape replace each other. */
    private ModelFile write(ModelFile file) {
      List<Slice> slices = new ArrayList<>();
      int unit = random.nextBoolean() ? 200 : 1;
      for (int i = random.nextInt(4); i >= 0; i--) {
        byte[] bytes = new byte[unit == 1 ? 1 + random.nextInt(600) : unit];
        random.nextBytes(bytes);
        int offset = random.nextInt(FILE_BYTES / unit) * unit;
        slices.add(TestVolume.inline(offset, ByteString.copyFrom(bytes)));
      }
      List<Slice> written = random.nextInt(3) == 0 ? slices : volume.upload(slices);
      if (random.nextInt(8) == 0) {
        // A second slice that shares the first one's bytes, as after copy_file_range.
        int offset = random.nextInt(FILE_BYTES);
        written = with(written, written.getFirst().toBuilder().setOffset(offset).build());
        slices = with(slices, slices.getFirst().toBuilder().setOffset(offset).build());
      }
      byte[] content = file.bytes();
      for (Slice slice : slices) {
        content =
            Arrays.copyOf(
                content, Math.max(content.length, (int) (slice.getOffset() + slice.getLength())));
        slice.getInline().copyTo(content, (int) slice.getOffset());
      }
      return new ModelFile(content, volume.write(file.inode(), written));
    }

    private static List<Slice> with(List<Slice> slices, Slice last) {
      return Stream.concat(slices.stream(), Stream.of(last)).toList();
    }

    private void compare() {
      long storedBytes = 0;
      for (ModelFile file : files.values()) {
        assertThat(volume.content(file.inode()).toByteArray())
            .as("content of file %d", file.inode())
            .isEqualTo(file.bytes());
        assertThat(volume.attributes(file.inode())).isEqualTo(file.attributes());
        storedBytes += volume.slices(file.inode()).stream().mapToLong(Slice::getLength).sum();
      }
      assertThat(volume.record().getUsedBytes()).isEqualTo(storedBytes);
    }

    private void assertCompact() {
      assertThat(volume.extents.totalBytes())
          .isLessThanOrEqualTo(2 * volume.record().getUsedBytes());
      // The index leaves out the first slices of small files, whatever the policy says.
      long stays = SpaceIndex.SMALL_FILE_BYTES;
      for (ModelFile file : files.values()) {
        assertThat(volume.slices(file.inode()))
            .filteredOn(Slice::hasInline)
            .allMatch(slice -> slice.getOffset() == 0 && slice.getLength() < stays);
      }
    }
  }
}
