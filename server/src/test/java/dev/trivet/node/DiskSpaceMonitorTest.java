package dev.trivet.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.HandStampedLog;
import dev.trivet.extents.io.Inodes;
import dev.trivet.peer.Member;
import dev.trivet.state.StateMachine;
import dev.trivet.state.alarms.SpaceAlarms;
import dev.trivet.store.HandReclaimed;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node's alarm for lack of space, where no space can be given back. */
final class DiskSpaceMonitorTest {
  private static final Member SELF =
      new Member("n0", "0000000000000001", "h:1", "h:2", "h:3", Member.Role.VOTER);

  private static final SpaceLimits FULL = new SpaceLimits(1, 0);
  private static final SpaceLimits ROOM = new SpaceLimits(0, 0);

  @TempDir Path folder;
  private Store store;
  private HandStampedLog log;

  @BeforeEach
  void open() {
    store =
        HandReclaimed.open(
            folder.resolve("store"),
            () -> {
              throw new StoreException("not a byte is given back");
            });
    log = new HandStampedLog(new StateMachine(store, _ -> true), SELF);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void theAlarmEndsWhenThereIsRoomThoughNothingCouldBeGivenBack() throws Exception {
    assertThatThrownBy(() -> round(FULL)).isInstanceOf(StoreException.class);
    assertThat(alarms()).containsExactly(SELF.id());

    round(ROOM);

    assertThat(alarms()).isEmpty();
  }

  @Test
  void aNodeThatIsStillBeingAdmittedDoesNotStopTheWritesOfTheOthers() throws Exception {
    round(FULL, List.of());

    assertThat(alarms()).isEmpty();
  }

  /** Its alarm is lowered by the leader, and it must not raise it again. */
  @Test
  void aNodeThatWasRemovedStopsTheWritesOfTheOthersNoMore() throws Exception {
    assertThatThrownBy(() -> round(FULL)).isInstanceOf(StoreException.class);

    assertThatThrownBy(() -> round(FULL, List.of())).isInstanceOf(StoreException.class);

    assertThat(alarms()).isEmpty();
  }

  @Test
  void aNearlyFullDiskGetsItsLogPurgedWithoutAnAlarm() throws Exception {
    AtomicInteger snapshots = new AtomicInteger();
    DiskSpace disk = new DiskSpace(() -> new DiskSpace.Usage(1 << 30, 200 << 20, 0));
    DiskSpaceMonitor diskSpaceMonitor =
        new DiskSpaceMonitor(
            log, snapshots::incrementAndGet, () -> List.of(SELF), store, SELF, ROOM, disk);
    // Every compaction of this store fails.
    assertThatThrownBy(diskSpaceMonitor::round).isInstanceOf(StoreException.class);

    assertThat(snapshots).hasValue(1);
    assertThat(alarms()).isEmpty();
  }

  /** A disk that is below its reserve is nearly full too. */
  @Test
  void purgingTheLogDoesNotClearTheAlarmThatTheSameRoundRaised() {
    DiskSpace disk = new DiskSpace(() -> new DiskSpace.Usage(1 << 30, 1 << 20, 256 << 20));
    DiskSpaceMonitor diskSpaceMonitor =
        new DiskSpaceMonitor(log, () -> {}, () -> List.of(SELF), store, SELF, FULL, disk);
    assertThatThrownBy(diskSpaceMonitor::round).isInstanceOf(StoreException.class);

    assertThat(alarms()).containsExactly(SELF.id());
  }

  @Test
  void aDiskWithoutInodesRaisesTheAlarm() throws Exception {
    DiskSpace disk =
        new DiskSpace(
            () -> new DiskSpace.Usage(1L << 40, 1L << 40, 1).limitedBy(new Inodes(1 << 20, 100)));
    DiskSpaceMonitor monitor =
        new DiskSpaceMonitor(
            log, () -> {}, () -> List.of(SELF), store, SELF, new SpaceLimits(0, 1), disk);
    monitor.round();

    assertThat(alarms()).containsExactly(SELF.id());
  }

  private void round(SpaceLimits limits) throws Exception {
    round(limits, List.of(SELF));
  }

  private void round(SpaceLimits limits, List<Member> members) throws Exception {
    DiskSpaceMonitor diskSpaceMonitor =
        new DiskSpaceMonitor(log, () -> {}, () -> members, store, SELF, limits, DiskSpace.UNKNOWN);
    diskSpaceMonitor.round();
  }

  private List<Long> alarms() {
    try (ReadView view = store.view()) {
      return SpaceAlarms.members(view);
    }
  }
}
