package dev.trivet.node;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.api.QuietLog;
import dev.trivet.common.Digests;
import dev.trivet.duties.Duty;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeGarbageCollector;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The leader's background work on a real state machine, while a member's disk fills up. */
final class LeaderDutiesTest {
  private static final ExtentCapacity PLENTY = new ExtentCapacity(1L << 40, 1L << 30, 2L << 30);
  private static final ExtentCapacity NEARLY_FULL =
      new ExtentCapacity(1L << 40, 60 << 20, 188 << 20);

  private static final long RESERVE_BYTES = 256 << 20;

  private final Store store = new MemoryDisk().open();
  private final StateMachine machine = new StateMachine(store, _ -> true);
  private ExtentCapacity fullest = PLENTY;
  private long index;

  private final LeaderDuties duties =
      new LeaderDuties(
          new QuietLog() {
            @Override
            public CompletableFuture<Committed> propose(Command command) {
              return CompletableFuture.completedFuture(new Committed(0, apply(command)));
            }

            @Override
            public Leadership leadership() {
              return new Leadership(1, null, true);
            }
          },
          store,
          new SteadyClock(),
          "n1",
          () -> fullest,
          new DiskSpace(() -> usage(1L << 30)));

  private void startNewCluster() throws Exception {
    var _ = apply(FeatureLevel.raiseTo(FeatureLevel.HIGHEST));
    work();
    create("origin", "");
  }

  @Test
  void aCloneIsFilledOnlyWhileTheFullestMemberHasRoom() throws Exception {
    startNewCluster();
    fullest = NEARLY_FULL;
    create("clone", "origin");
    long entries = index;

    work();
    assertThat(isFilled("clone")).isFalse();
    assertThat(index).as("entries while all work is paused").isEqualTo(entries);

    fullest = PLENTY;
    work();
    assertThat(isFilled("clone")).isTrue();
  }

  @Test
  void aPausedCloneHoldsUpNoDeletionNotEvenItsOwn() throws Exception {
    startNewCluster();
    fullest = NEARLY_FULL;
    create("clone", "origin");
    create("other", "");

    purge("other");
    work();
    assertThat(isFilled("clone")).isFalse();
    try (ReadView view = store.view()) {
      assertThat(VolumeGarbageCollector.hasBacklog(view, /* pausesClones= */ true)).isFalse();
    }

    purge("clone");
    work();
    try (ReadView view = store.view()) {
      assertThat(VolumeQueries.hasSweepBacklog(view)).isFalse();
    }
  }

  @Test
  void theBackfillUsesAPartOfTheReserveUnderASpaceAlarm() throws Exception {
    var _ = apply(FeatureLevel.raiseTo(FeatureLevel.LAYOUT));
    Command.Builder command = Command.newBuilder();
    command.getObjectBuilder().getCreateBucketBuilder().setBucket("bucket");
    var _ = apply(command.build());
    command
        .getCommitManifestBuilder()
        .setBucket("bucket")
        .setKey("old")
        .getManifestBuilder()
        .setIsInline(true)
        .setSha256(ByteString.copyFrom(Digests.sha256().digest()));
    var _ = apply(command.build());
    command.getSpaceAlarmBuilder().setMemberId(1).setIsRaised(true);
    var _ = apply(command.build());
    var _ = apply(FeatureLevel.raiseTo(FeatureLevel.HIGHEST));

    // The cleaner needs what is left above half of the reserve.
    fullest = usage(RESERVE_BYTES * 6 / 10).room();
    work();
    assertThat(isIndexed()).isFalse();

    fullest = usage(RESERVE_BYTES * 8 / 10).room();
    work();
    assertThat(isIndexed()).isTrue();
  }

  private static DiskSpace.Usage usage(long freeBytes) {
    return new DiskSpace.Usage(1L << 40, freeBytes, RESERVE_BYTES);
  }

  private boolean isIndexed() {
    try (ReadView view = store.view()) {
      return SpaceIndex.isComplete(view);
    }
  }

  private void work() throws Exception {
    for (int round = 0; round < 5; round++) {
      // The second duty measures the space.
      for (Duty duty : duties.all().reversed()) {
        var _ = duty.step();
      }
    }
  }

  private boolean isFilled(String name) {
    try (ReadView view = store.view()) {
      return requireNonNull(VolumeQueries.volume(view, name)).getSnapshots().getOriginVolumeId()
          == 0;
    }
  }

  private void create(String name, String from) {
    var _ =
        apply(
            Command.newBuilder()
                .setCreateVolume(CreateVolume.newBuilder().setName(name).setFrom(from))
                .build());
  }

  private void purge(String name) {
    var _ =
        apply(
            Command.newBuilder()
                .setDeleteVolume(DeleteVolume.newBuilder().setName(name).setPurge(true))
                .build());
  }

  private Outcome apply(Command command) {
    Outcome outcome =
        machine
            .apply(new LogPosition(1, ++index), System.currentTimeMillis(), List.of(command))
            .outcomes()
            .getFirst();
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
    return outcome;
  }
}
