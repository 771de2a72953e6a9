package dev.trivet.state;

import static dev.trivet.state.FileMachine.allocate;
import static dev.trivet.state.FileMachine.copy;
import static dev.trivet.state.FileMachine.inExtent;
import static dev.trivet.state.FileMachine.inline;
import static dev.trivet.state.FileMachine.mutation;
import static dev.trivet.state.FileMachine.punch;
import static dev.trivet.state.FileMachine.truncate;
import static dev.trivet.state.FileMachine.write;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.MoveSlices;
import dev.trivet.proto.log.MutateResult;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.Mutations;
import dev.trivet.state.volumes.SliceMoves;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Operations on more slices than one command may visit, compared with feature level 2. */
@Tag("system")
final class DeferredWorkTest {
  /** The slices that one command may visit. */
  private static final int BUDGET = 4096;

  private static final int MANY = 3 * BUDGET;
  private static final int FILE_BYTES = 200;
  private static final int HOLE = 1_000;
  private static final int RESERVED = 2_000;

  @TempDir Path directory;
  private FileMachine bounded;
  private FileMachine plain;
  private long extents;
  private long ballast;
  private final List<Long> files = new ArrayList<>();

  @BeforeEach
  void open() {
    bounded = machine("bounded", FeatureLevel.BOUNDED_COMMANDS);
    plain = machine("plain", FeatureLevel.EXTENDED_STORAGE);
  }

  @AfterEach
  void close() {
    both(FileMachine::close);
  }

  @Test
  void filesSnapshotsAndClonesReadAsIfNothingWereDeferred() {
    int unfinished = 0;
    for (long seed = 1; seed <= 3; seed++) {
      unfinished += runProgram(seed);
    }

    assertThat(unfinished).as("commands that deferred work").isGreaterThan(100);
  }

  private int runProgram(long seed) {
    Random random = new Random(seed);
    String first = "v" + seed;
    both(machine -> machine.createVolume(first, "", 0));
    both(machine -> machine.mount(first));
    both(machine -> ballast = fragmented(machine, "ballast", BUDGET));
    files.clear();
    for (String name : List.of("a", "b")) {
      files.add(bounded.createFile(name));
      assertThat(plain.createFile(name)).isEqualTo(files.getLast());
    }

    List<String> views = new ArrayList<>(List.of(first));
    String volume = first;
    int unfinished = 0;
    for (int step = 0; step < 100; step++) {
      String at = "seed " + seed + ", step " + step;
      unfinished += mutateBoth(random);
      compare(volume, false, at);
      volume = interfere(random, volume, views);
      views.forEach(view -> compare(view, false, at + ", " + view));
      if (step % 25 == 24) {
        assertThat(bounded.problems()).as(at).isEmpty();
        both(FileMachine::sweepAll);
        views.stream().filter(view -> !view.contains("@")).forEach(v -> compare(v, true, at));
      }
    }

    both(FileMachine::unmount);
    views.stream()
        .filter(view -> !view.contains("@"))
        .forEach(name -> both(machine -> machine.deleteVolume(name)));
    both(FileMachine::sweepAll);
    assertThat(bounded.problems()).isEmpty();
    return unfinished;
  }

  /** The first operation spends nearly all of the budget. Returns 1 if work was deferred. */
  private int mutateBoth(Random random) {
    List<Operation> operations = new ArrayList<>();
    for (int count = 1 + random.nextInt(5); count > 0; count--) {
      operations.add(next(random));
    }
    List<Operation> costly = new ArrayList<>(operations);
    costly.addFirst(allocate(ballast, 0, BUDGET - random.nextInt(6), false));

    Outcome outcome = bounded.mutate(costly);

    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    MutateResult result = outcome.getMutate();
    for (int i = 0; i < operations.size(); i++) {
      Operation.Builder same = operations.get(i).toBuilder();
      if (same.hasCopyRange()) {
        same.getCopyRangeBuilder().setLength(result.getResults(i + 1).getCopiedBytes());
      }
      assertThat(plain.accept(same.build()).getSizeBytes())
          .isEqualTo(result.getResults(i + 1).getAttributes().getSizeBytes());
    }
    return files.stream().anyMatch(result.getUnfinishedInodesList()::contains) ? 1 : 0;
  }

  private Operation next(Random random) {
    int index = random.nextInt(2);
    long file = files.get(index);
    int offset = random.nextInt(FILE_BYTES / 2);
    int length = 1 + random.nextInt(FILE_BYTES / 2);
    return switch (random.nextInt(12)) {
      case 0 -> truncate(file, random.nextInt(8) == 0 ? 0 : offset);
      case 1 -> punch(file, offset, length);
      case 2, 3 -> allocate(file, offset, length, random.nextInt(3) == 0);
      case 4 -> copy(files.get(1 - index), random.nextInt(FILE_BYTES), file, offset, length);
      case 5, 6 -> write(file, List.of(inExtent(offset, length, ++extents)));
      default -> {
        List<Slice> slices = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
          byte[] bytes = new byte[1 + random.nextInt(4)];
          random.nextBytes(bytes);
          int at = random.nextInt(FILE_BYTES - bytes.length);
          slices.add(
              random.nextBoolean() ? inline(at, bytes) : inExtent(at, bytes.length, ++extents));
        }
        yield write(file, slices);
      }
    };
  }

  /** Does something else while work is deferred. Returns the volume that is mounted then. */
  private String interfere(Random random, String volume, List<String> views) {
    String name = volume + "." + views.size();
    List<String> snapshots = views.stream().filter(v -> v.startsWith(volume + "@")).toList();
    switch (random.nextInt(30)) {
      case 0, 1, 2 -> {
        both(machine -> machine.snapshot(volume, name));
        views.add(volume + "@" + name);
      }
      case 3 -> {
        String from = snapshots.isEmpty() ? volume + "@now" : snapshots.getLast();
        both(machine -> machine.createVolume(name, from, 0));
        both(machine -> machine.mount(name));
        views.add(name);
        return name;
      }
      case 4, 5 -> {
        if (!snapshots.isEmpty()) {
          String target = snapshots.get(random.nextInt(snapshots.size())).split("@", 2)[1];
          both(machine -> machine.rollBack(volume, target));
          both(FileMachine::sweepAll);
          compare(volume, true, "after a rollback");
          both(machine -> machine.mount(volume));
        }
      }
      default -> bounded.sweep(random.nextInt(8));
    }
    return volume;
  }

  private void compare(String volume, boolean isSwept, String at) {
    for (long file : files) {
      assertThat(image(bounded, volume, file, isSwept))
          .as(at)
          .isEqualTo(image(plain, volume, file, isSwept));
      if (isSwept) {
        assertThat(bounded.attributes(volume, file).getStoredBytes())
            .as(at)
            .isEqualTo(plain.attributes(volume, file).getStoredBytes());
      }
    }
    if (isSwept) {
      assertThat(bounded.usedBytes(volume)).as(at).isEqualTo(plain.usedBytes(volume));
    }
  }

  /** Each byte of a file. It is read in pages, which start at all kinds of offsets. */
  private static int[] image(FileMachine machine, String volume, long file, boolean isSwept) {
    int[] image = new int[FILE_BYTES];
    Arrays.fill(image, HOLE);
    int at = 0;
    List<Slice> page;
    do {
      page = machine.slices(volume, file, at, 16);
      for (Slice slice : page) {
        assertThat(slice.getOffset()).isGreaterThanOrEqualTo(at);
        at = (int) slice.getOffset();
        boolean hasData = slice.hasInline() || slice.hasExtent();
        for (int i = 0; i < slice.getLength(); i++) {
          image[at++] = hasData ? FileContentModel.byteOf(slice, i) : isSwept ? RESERVED : HOLE;
        }
      }
    } while (page.size() == 16);
    return image;
  }

  @Test
  void aMutationWaitsForDeferredWorkAndIsNotRememberedMeanwhile() {
    long file = mountWithFile(0);
    bounded.accept(truncate(file, 1));
    Command.Builder next = mutation(List.of(truncate(file, 5)));
    next.getMutateVolumeBuilder().setSequence(1);

    assertThat(bounded.apply(next)).isEqualTo(Mutations.UNFINISHED);
    Outcome outcome = bounded.apply(next);

    assertThat(outcome.getMutate().getResults(0).getAttributes().getSizeBytes()).isEqualTo(5);
    assertThat(outcome.getMutate().getResults(0).getAttributes().getStoredBytes()).isEqualTo(1);
  }

  @Test
  void aFullQuotaAllowsOverwritesButNoGrowth() {
    long file = mountWithFile(MANY + 2 * 512);

    assertThat(bounded.mutate(List.of(allocate(file, 0, MANY + 1, false))).getRefusal().getCode())
        .isEqualTo("QUOTA_EXCEEDED");
    bounded.accept(allocate(file, 0, MANY, false));
    bounded.accept(write(file, List.of(inExtent(0, MANY, 1))));
    bounded.sweepAll();

    assertThat(bounded.usedBytes("v")).isEqualTo(MANY);
  }

  @Test
  void theCleanerDoesNotJoinALiveSliceWithADiscardedOne() {
    long file = mountWithFile(0);
    List<Slice> last = bounded.slices("v", file, MANY - 2, 2);
    bounded.accept(punch(file, 0, MANY - 1));
    MoveSlices.Builder moves =
        MoveSlices.newBuilder()
            .setVolumeId(1)
            .setExtentId(new ExtentId(2, 2).toByteString())
            .setUploadBeganMillis(FileMachine.MILLIS);
    last.forEach(slice -> moves.addMoves(SliceMoves.moveOf(file, slice)));

    bounded.accept(Command.newBuilder().setMoveSlices(moves));
    bounded.sweepAll();

    assertThat(bounded.slices("v", file, 0, 2))
        .singleElement()
        .matches(slice -> slice.getOffset() == MANY - 1 && slice.hasExtent());
    assertThat(bounded.problems()).isEmpty();
  }

  @Test
  void aRestoredVolumeFinishesTheWorkThatItsBackupHolds() {
    long file = mountWithFile(0);
    bounded.accept(truncate(file, 3));
    bounded.createVolume("clone", "v@now", 0);
    MemoryBackup backup = bounded.read(MemoryBackup::new);

    for (String name : List.of("v", "clone")) {
      Command begin = backup.begin(Section.Kind.VOLUME, name, name + "2");
      RestoreJob job = bounded.accept(begin.toBuilder()).getRestoreJob();
      backup
          .steps(job, FileMachine.MILLIS, id -> id)
          .forEach(step -> bounded.accept(step.toBuilder()));

      assertThat(bounded.slices(name + "2", file, 0, 10)).hasSize(3);
      bounded.sweepAll();
      assertThat(bounded.usedBytes(name + "2")).isEqualTo(3);
    }
  }

  @Test
  void levelTwoDefersNothing() {
    plain.createVolume("v", "", 0);
    plain.mount("v");
    long file = fragmented(plain, "file", MANY);

    assertThat(plain.accept(truncate(file, 1)).getStoredBytes()).isEqualTo(1);
  }

  private long mountWithFile(long quotaBytes) {
    bounded.createVolume("v", "", quotaBytes);
    bounded.mount("v");
    return fragmented(bounded, "file", MANY);
  }

  /** A new file of one-byte slices. */
  private static long fragmented(FileMachine machine, String name, int count) {
    long file = machine.createFile(name);
    List<Slice> slices =
        LongStream.range(0, count).mapToObj(i -> inline(i, new byte[] {1})).toList();
    machine.accept(write(file, slices));
    return file;
  }

  private FileMachine machine(String name, int level) {
    return new FileMachine(Store.open(directory.resolve(name), StoreOptions.DEFAULT), level);
  }

  private void both(Consumer<FileMachine> action) {
    action.accept(bounded);
    action.accept(plain);
  }
}
