package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.RenewSession;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The state machine's rules for several sessions of one volume. */
final class SharedVolumeTest {
  private static final long TTL = 10_000;
  private static final long FILE = 2;

  private final Store store;
  private long index;
  private long millis = 1_000_000;
  private long sequence;

  SharedVolumeTest(@TempDir Path directory) {
    store = Store.open(directory, StoreOptions.DEFAULT);
    apply(FeatureLevel.raiseTo(FeatureLevel.EXTENDED_STORAGE).toBuilder());
    apply(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    apply(
        Command.newBuilder()
            .setCreateVolume(CreateVolume.newBuilder().setName("v").setShared(true)));
    open(1, true);
    open(2, true);
    mutate(1, make("file"));
  }

  @AfterEach
  void closeStore() {
    store.close();
  }

  @Test
  void aMountThatCannotShareAndSharedOnesExcludeEachOther() {
    assertRejected(open(3, false), ErrorCode.VOLUME_IN_USE);
    close(1);
    assertThat(volume().getSessionId()).isEqualTo(2);
    assertRejected(
        apply(Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setName("v"))),
        ErrorCode.VOLUME_IN_USE);
    close(2);

    assertThat(open(3, false).getSession().getHolder()).isEqualTo("host-3");
    assertRejected(open(4, true), ErrorCode.VOLUME_IN_USE);
  }

  @Test
  void theFeedNamesWrittenFilesFromLevelSevenOn() {
    Operation write = FileMachine.write(FILE, List.of(FileMachine.inline(0, new byte[1])));

    mutate(1, write.toBuilder());
    apply(FeatureLevel.raiseTo(FeatureLevel.LARGE_DATA).toBuilder());
    mutate(1, write.toBuilder());

    assertThat(feed(2).getChanges(1).getWrittenList()).isEmpty();
    assertThat(feed(2).getChanges(2).getWrittenList()).containsExactly(FILE);
  }

  @Test
  void aChangeStaysInTheFeedUntilEveryMountHasAcknowledgedIt() {
    VolumeChange change = feed(2).getChanges(0);
    assertThat(change.getInodesList()).containsExactly(1L, FILE);
    assertThat(change.getNames(0).getInode()).isEqualTo(FILE);
    assertThat(change.getSessionId()).isZero();
    assertThat(feed(1).getStatus().getSeenByOthers()).isZero();

    update(2, MountUpdate.newBuilder().setAcknowledged(1));
    assertThat(feed(1).getStatus().getSeenByOthers()).isOne();
    assertThat(feed(1).getChanges(0).getIsOwn()).isTrue();

    update(1, MountUpdate.newBuilder().setAcknowledged(1));
    assertThat(count(Table.VOLUME_CHANGE)).isZero();
    assertRejected(
        update(1, MountUpdate.newBuilder().setAcknowledged(2)), ErrorCode.INVALID_ARGUMENT);
  }

  @Test
  void aMountThatRenewsButNeverAcknowledgesLosesItsSession() {
    update(1, MountUpdate.newBuilder().setAcknowledged(1));

    for (int i = 0; i < 7; i++) {
      millis += TTL / 3;
      renew(1);
      renew(2);
      sweep();
    }

    assertThat(feed(1).getStatus().getMountCount()).isOne();
    assertThat(feed(1).getStatus().getSeenByOthers()).isOne();
    assertRejected(mutate(2, make("late")), ErrorCode.SESSION_EXPIRED);
  }

  @Test
  void mutationsWaitWhileTheFeedIsFull() {
    Operation.Builder touch =
        Operation.newBuilder().setSetAttributes(SetAttributes.newBuilder().setInode(FILE));
    Command change =
        Command.newBuilder()
            .setMutateVolume(MutateVolume.newBuilder().setSessionId(1).addOperations(touch))
            .build();
    new StateMachine(store, _ -> true)
        .apply(new LogPosition(1, ++index), millis, Collections.nCopies(4095, change));
    assertRejected(mutate(1, append("y")), ErrorCode.TOO_MANY_REQUESTS);

    update(1, MountUpdate.newBuilder().setAcknowledged(1));
    update(2, MountUpdate.newBuilder().setAcknowledged(1));
    sequence--;

    assertThat(size(mutate(1, append("y")))).isOne();
  }

  @Test
  void appendsOfTwoMountsFollowEachOther() {
    assertThat(size(mutate(1, append("abc")))).isEqualTo(3);
    assertThat(size(mutate(2, append("de")))).isEqualTo(5);
  }

  @Test
  void anUnlinkedFileStaysUntilEachMountHasReleasedItOrEnded() {
    open(3, true);
    mutate(1, unlink("file"));

    update(1, MountUpdate.newBuilder().addReleased(FILE).addReleased(FILE));
    close(3);
    sweep();
    assertThat(size(mutate(2, append("still there")))).isEqualTo(11);

    update(2, MountUpdate.newBuilder().addReleased(FILE));
    assertThat(volume().getInodeCount()).isOne();
    assertThat(count(Table.ORPHAN)).isZero();
  }

  @Test
  void locksConflictAcrossMountsAndEndWithTheirMount() {
    assertThat(lock(1, range(0, 9).setIsExclusive(true)).hasConflict()).isFalse();
    assertThat(lock(2, range(10, 19).setIsExclusive(true)).hasConflict()).isFalse();
    assertThat(lock(2, range(0, 9).setIsFlock(true)).hasConflict()).isFalse();
    assertThat(lock(2, range(9, 9)).getConflict().getEnd()).isEqualTo(9);

    close(1);

    assertThat(feed(2).getStatus().getUnlocks()).isOne();
    assertThat(lock(2, range(9, 9)).hasConflict()).isFalse();
    close(2);
    assertThat(count(Table.FILE_LOCK) + count(Table.VOLUME_CHANGE) + count(Table.VOLUME_MOUNTS))
        .isZero();
  }

  @Test
  void aLateCopyOfALockRequestTakesNoLock() {
    lock(1, range(0, 9).setIsExclusive(true));
    MountUpdate.Builder request = numbered().setLocks(locks(range(0, 9)));
    update(2, request);
    update(1, numbered().setLocks(locks()));

    assertThat(update(2, request).getMountUpdate().hasConflict()).isTrue();
    assertThat(count(Table.FILE_LOCK)).isZero();
  }

  @Test
  void aNewMountCanChangeNothingUntilTheOneThatIsAloneHasShared() {
    MountUpdate.Builder alone = numbered().setAlone(true).setAcknowledged(1);
    close(2);
    assertThat(update(1, alone).getMountUpdate().getIsAlone()).isTrue();
    assertThat(mutate(1, make("a")).getMutate().hasOwnChange()).isFalse();
    open(3, true);

    assertRejected(mutate(3, make("b")), ErrorCode.VOLUME_IN_USE);
    update(1, numbered().setAlone(false));
    assertThat(mutate(3, make("b")).getMutate().hasOwnChange()).isTrue();
    assertThat(
            update(1, numbered().setAlone(true).setAcknowledged(2)).getMountUpdate().getIsAlone())
        .isFalse();
  }

  private static void assertRejected(Outcome outcome, ErrorCode code) {
    assertThat(outcome.getRefusal().getCode()).isEqualTo(code.name());
  }

  private static long size(Outcome outcome) {
    return outcome.getMutate().getResults(0).getAttributes().getSizeBytes();
  }

  private static Operation.Builder make(String name) {
    return Operation.newBuilder()
        .setMakeNode(MakeNode.newBuilder().setParent(1).setName(ByteString.copyFromUtf8(name)));
  }

  private static Operation.Builder unlink(String name) {
    return Operation.newBuilder()
        .setUnlink(Unlink.newBuilder().setParent(1).setName(ByteString.copyFromUtf8(name)));
  }

  private static Operation.Builder append(String text) {
    Slice.Builder slice =
        Slice.newBuilder().setLength(text.length()).setInline(ByteString.copyFromUtf8(text));
    return Operation.newBuilder()
        .setWrite(Write.newBuilder().setInode(FILE).setAppend(true).addSlices(slice));
  }

  private static LockRange.Builder range(long start, long end) {
    return LockRange.newBuilder().setStart(start).setEnd(end);
  }

  private static LockUpdate.Builder locks(LockRange.Builder... ranges) {
    LockUpdate.Builder update = LockUpdate.newBuilder().setInode(FILE);
    List.of(ranges).forEach(update::addRanges);
    return update;
  }

  private MountUpdateResult lock(long session, LockRange.Builder range) {
    Outcome outcome = update(session, numbered().setLocks(locks(range)));
    assertThat(outcome.hasMountUpdate()).isTrue();
    return outcome.getMountUpdate();
  }

  private MountUpdate.Builder numbered() {
    return MountUpdate.newBuilder().setSequence(++sequence);
  }

  private Outcome update(long session, MountUpdate.Builder update) {
    return apply(Command.newBuilder().setUpdateMount(update.setSessionId(session)));
  }

  private Outcome mutate(long session, Operation.Builder operation) {
    MutateVolume.Builder mutation =
        MutateVolume.newBuilder().setSessionId(session).setSequence(++sequence);
    return apply(Command.newBuilder().setMutateVolume(mutation.addOperations(operation)));
  }

  private Outcome open(long session, boolean canShare) {
    return apply(
        Command.newBuilder()
            .setOpenSession(
                OpenSession.newBuilder()
                    .setVolume("v")
                    .setHolder("host-" + session)
                    .setSessionId(session)
                    .setTtlMillis(TTL)
                    .setCanShare(canShare)));
  }

  private void renew(long session) {
    apply(Command.newBuilder().setRenewSession(RenewSession.newBuilder().setSessionId(session)));
  }

  private void close(long session) {
    apply(Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(session)));
  }

  private void sweep() {
    apply(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(100)));
  }

  private Outcome apply(Command.Builder command) {
    return new StateMachine(store, _ -> true)
        .apply(new LogPosition(1, ++index), millis, List.of(command.build()))
        .outcomes()
        .getFirst();
  }

  private ChangeFeed feed(long session) {
    try (ReadView view = store.view()) {
      return ChangeFeeds.feed(view, VolumeQueries.requireSession(view, session), 0).build();
    }
  }

  private VolumeRecord volume() {
    try (ReadView view = store.view()) {
      return Objects.requireNonNull(VolumeQueries.volume(view, "v"));
    }
  }

  private int count(Table table) {
    return RowCounts.count(store, table);
  }
}
