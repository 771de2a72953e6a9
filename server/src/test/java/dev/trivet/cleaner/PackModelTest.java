package dev.trivet.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.RestoreJob;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SliceMove;
import dev.trivet.state.MemoryBackup;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.store.Table;
import dev.trivet.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Seeded programs of puts, copies, deletions and restores of small objects, with cleaner steps and
 * crashes. The cleaner's commands are raced by changes, delayed and duplicated. Each program starts
 * below feature level 7, so that the backfill meets all of this too.
 */
final class PackModelTest {
  private static final int PROGRAMS =
      Math.max(10, Integer.getInteger("trivet.programs", 10_000) / 50);
  private static final int STEPS = 400;

  @Test
  void packingChangesNoObjectAndLeavesNothingBehind() {
    Set<String> situations = new TreeSet<>();
    for (long seed : Seeds.takeWithFixed(PROGRAMS)) {
      try {
        new Program(seed, situations).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertThat(situations)
        .contains(
            "copied a packed object", "emptied a pack", "restored a pack", "cancelled a restore");
  }

  private static final class Program {
    private final Random random;
    private final Set<String> situations;
    private final TestVolume node = new TestVolume(FeatureLevel.LAYOUT);
    private final List<TestBucket> buckets = new ArrayList<>();
    private final List<Command> delayed = new ArrayList<>();
    private Cleaner cleaner = node.cleaner(CleanerPolicy.EAGER);

    Program(long seed, Set<String> situations) {
      this.random = new Random(seed);
      this.situations = situations;
    }

    void run() {
      buckets.add(TestBucket.create(node, "first"));
      buckets.add(TestBucket.create(node, "second"));
      node.proposals = this::proposeUnreliably;
      for (int i = 0; i < STEPS; i++) {
        if (i == STEPS / 4) {
          assertEmpty(Table.SLICE, Table.SPACE_INDEX, Table.EXTENT);
          node.upgrade();
        }
        step();
        if (i % 10 == 0) {
          compare();
        }
      }
      delayed.forEach(node::apply);
      node.proposals = node::apply;
      node.sweep();
      node.clean(cleaner);
      compare();
      assertCompact();
      buckets.forEach(TestBucket::deleteAll);
      compare();
      assertThat(node.extents.files).isEmpty();
      assertEmpty(Table.INLINE, Table.SLICE, Table.SPACE_INDEX);
    }

    private void step() {
      int choice = random.nextInt(100);
      if (choice < 50) {
        change();
      } else if (choice < 75) {
        stepCleaner();
      } else if (choice < 92) {
        node.sweepRows(3);
      } else if (choice < 95) {
        node.flush();
      } else if (choice < 96) {
        node.crash();
        cleaner = node.cleaner(CleanerPolicy.EAGER);
      } else if (choice < 97) {
        restore(pick(buckets));
      } else if (!delayed.isEmpty()) {
        var _ = node.apply(delayed.remove(random.nextInt(delayed.size())));
      }
    }

    private void change() {
      TestBucket bucket = pick(buckets);
      String key = "k" + random.nextInt(5);
      if (random.nextInt(25) < bucket.versions.size()) {
        bucket.delete(pick(bucket.versions));
      } else if (!bucket.versions.isEmpty() && random.nextInt(4) == 0) {
        TestBucket.Stored source = pick(bucket.versions);
        note("copied a packed object", bucket.location(source).hasExtent());
        pick(buckets).copy(key, bucket, source);
      } else {
        byte[] bytes = new byte[pick(List.of(0, 1_023, 1_024, 1_024, 1_500, 3_000))];
        random.nextBytes(bytes);
        bucket.put(key, ByteString.copyFrom(bytes));
      }
    }

    private void restore(TestBucket source) {
      MemoryBackup backup = node.read(rows -> new MemoryBackup(rows, Map.of()));
      List<TestBucket.Stored> saved = List.copyOf(source.versions);
      boolean hasPack = saved.stream().map(source::location).anyMatch(Slice::hasExtent);
      String name = "copy" + node.logLength();
      RestoreJob job =
          node.apply(backup.begin(Section.Kind.BUCKET, source.name, name)).getRestoreJob();
      List<Command> steps =
          backup.steps(
              job,
              TestVolume.LOG_TIME,
              id -> node.extents.store(backup.content(id, node.extents.files)));
      // The last two steps publish the bucket and end the job.
      boolean isCancelled = random.nextInt(3) == 0;
      for (Command step : steps.subList(0, steps.size() - (isCancelled ? 2 : 0))) {
        node.accept(step.toBuilder());
        stepCleaner();
      }
      note(isCancelled ? "cancelled a restore" : "restored a pack", hasPack);
      if (isCancelled) {
        node.accept(MemoryBackup.cancel(job).toBuilder());
      } else {
        source.deleteAll();
        buckets.set(buckets.indexOf(source), TestBucket.restored(node, name, saved));
      }
      while (!node.read(RestoreJobs::all).isEmpty()) {
        node.sweepRows(1);
      }
    }

    private void stepCleaner() {
      try {
        var _ = cleaner.step();
      } catch (TrivetException e) {
        assertThat(e.code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
      }
    }

    private Outcome proposeUnreliably(Command command) {
      note(
          "emptied a pack",
          command.getMoveSlices().getMovesList().stream().anyMatch(SliceMove::hasExtent));
      while (random.nextBoolean()) {
        change();
      }
      if (random.nextInt(4) == 0) {
        delayed.add(command);
        if (random.nextBoolean()) {
          throw ErrorCode.OUTCOME_UNKNOWN.exception();
        }
      }
      return node.apply(command);
    }

    private void compare() {
      node.unlinkGarbage();
      buckets.forEach(TestBucket::assertMatchesModel);
      node.assertScrubIsClean();
    }

    private void assertCompact() {
      assertThat(node.extents.totalBytes())
          .isLessThanOrEqualTo(2 * buckets.stream().mapToLong(TestBucket::sizeBytes).sum());
      for (TestBucket bucket : buckets) {
        assertThat(bucket.versions)
            .map(bucket::location)
            .allMatch(
                slice -> slice.hasExtent() == (slice.getLength() >= SmallObjects.MIN_PACKED_BYTES));
      }
    }

    private void assertEmpty(Table... tables) {
      assertThat(tables)
          .allMatch(table ->
              node.read(rows -> SnapshotChecks.values(rows, table, new byte[0])).isEmpty());
    }

    private void note(String situation, boolean hasOccurred) {
      if (hasOccurred) {
        situations.add(situation);
      }
    }

    private <T> T pick(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }
  }
}
