package dev.trivet.cleaner;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.api.scrub.StoredData;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.MaintainObjects;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.LifecycleScan;
import dev.trivet.state.volumes.index.SpaceIndex;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which small objects the cleaner packs together, and when. */
final class PackingTest {
  private static final ByteString OBJECT = ByteString.copyFrom(new byte[64 << 10]);

  private final TestVolume node = new TestVolume(FeatureLevel.LAYOUT);
  private final TestBucket bucket = TestBucket.create(node, "bucket");

  @Test
  void aPackHoldsOneBucketAndIsNamedAsItsObjects() {
    node.upgrade();
    TestBucket other = TestBucket.create(node, "other");
    for (int i = 0; i < 20; i++) {
      bucket.put("k" + i, OBJECT);
      other.put("k" + i, OBJECT);
    }

    node.clean(node.cleaner(CleanerPolicy.DEFAULT));

    ExtentId pack = SliceCopier.extentOf(other.location(other.versions.getFirst()));
    List<String> users =
        node.read(rows -> {
          List<String> names = new ArrayList<>();
          StoredData.forEachUser(rows, pack::equals, user -> names.add(user.getName()));
          return names;
        });
    assertThat(users).hasSize(20).allMatch(name -> name.startsWith("other/"));
    assertThat(node.extents.files).hasSize(2);
  }

  @Test
  void aVersionThatBecomesCurrentDuringTheBackfillIsPacked() {
    bucket.put("a", OBJECT);
    bucket.put("a", OBJECT);
    node.upgrade();
    node.sweepRows(1);

    bucket.delete(bucket.versions.getLast());
    node.sweep();
    node.clean(node.cleaner(CleanerPolicy.EAGER));

    assertThat(bucket.location(bucket.versions.getFirst()).hasExtent()).isTrue();
  }

  @Test
  void moreBucketsThanOneRoundLooksAtAreAllPacked() {
    node.upgrade();
    for (int i = 0; i < 20; i++) {
      TestBucket.create(node, "bucket" + i).put("k", OBJECT);
    }

    node.clean(node.cleaner(CleanerPolicy.EAGER));

    assertThat(node.extents.files).hasSize(20);
  }

  @Test
  void moreThanOnePassMayCopyIsPackedInSeveral() {
    node.upgrade();
    IntStream.range(0, 400).forEach(i -> bucket.put("k" + i, OBJECT));
    // A pass may use a quarter of the room above 448 MiB.
    node.freeBytes = (448 + 72) << 20;

    node.clean(node.cleaner(CleanerPolicy.DEFAULT));

    assertThat(node.extents.totalBytes()).isEqualTo(bucket.sizeBytes());
  }

  @Test
  void packingWaitsWhileAnotherMemberIsNearlyFullAndThenKeepsToItsRoom() {
    node.upgrade();
    IntStream.range(0, 400).forEach(i -> bucket.put("k" + i, OBJECT));
    Cleaner cleaner = node.cleaner(CleanerPolicy.DEFAULT);
    node.extents.fullestRoom = new ExtentCapacity(1L << 40, 60 << 20, 188 << 20);

    node.clean(cleaner);
    assertThat(node.extents.files).isEmpty();

    node.extents.fullestRoom = new ExtentCapacity(1L << 40, 68 << 20, 196 << 20);
    node.proposals =
        command -> {
          node.extents.fullestRoom = new ExtentCapacity(1L << 40, 60 << 20, 188 << 20);
          return node.apply(command);
        };
    node.clean(cleaner);
    assertThat(node.extents.totalBytes()).isBetween(1L, 17L << 20);
  }

  @Test
  void aPausedBackfillWritesNothing() {
    bucket.put("a", OBJECT);
    node.upgrade();

    node.accept(
        Command.newBuilder()
            .setExpireDue(ExpireDue.newBuilder().setLimit(1000).setPausesBackfill(true)));
    boolean isComplete = node.read(SpaceIndex::isComplete);

    assertThat(isComplete).isFalse();
  }

  @Test
  void aFullDiskPacksNothingButStillEmptiesMostlyDeadPacks() {
    node.upgrade();
    Cleaner cleaner = node.cleaner(CleanerPolicy.DEFAULT);
    IntStream.range(0, 20).forEach(i -> bucket.put("old" + i, OBJECT));
    node.clean(cleaner);
    List.copyOf(bucket.versions.subList(0, 15)).forEach(bucket::delete);
    IntStream.range(0, 20).forEach(i -> bucket.put("new" + i, OBJECT));
    node.freeBytes = 0;
    node.extents.isFull = true;

    node.clean(cleaner);
    node.sweep();

    assertThat(node.extents.totalBytes()).isEqualTo(5L * OBJECT.size());
  }

  @Test
  void aLifecycleRuleFreesThePackOfWhatItExpires() {
    node.upgrade();
    ObjectCommand.Builder command = ObjectCommand.newBuilder();
    command.getCreateBucketBuilder().setBucket("logs");
    node.accept(Command.newBuilder().setObject(command));
    new TestBucket(node, "logs").put("k", OBJECT);
    node.clean(node.cleaner(CleanerPolicy.EAGER));
    assertThat(node.extents.files).hasSize(1);
    command
        .getConfigureBucketBuilder()
        .setBucket("logs")
        .setKind(BucketConfig.Kind.LIFECYCLE)
        .getConfigBuilder()
        .addRulesBuilder()
        .setId("all")
        .setIsEnabled(true)
        .setExpirationDateMillis(1);
    node.accept(Command.newBuilder().setObject(command));

    MaintainObjects expiry =
        node.read(rows -> requireNonNull(new LifecycleScan().step(rows, TestVolume.LOG_TIME)));
    node.accept(Command.newBuilder().setMaintainObjects(expiry));
    node.sweep();

    assertThat(node.extents.files).isEmpty();
    node.assertScrubIsClean();
  }
}
