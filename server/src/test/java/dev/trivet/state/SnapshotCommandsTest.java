package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthRoleAddRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.log.AddUser;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.RoleStoragePermission;
import dev.trivet.proto.log.StoragePermission;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.CreateSnapshot;
import dev.trivet.proto.volumes.DeleteSnapshot;
import dev.trivet.proto.volumes.RollbackVolume;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.proto.volumes.SnapshotSchedule;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.SnapshotCommands;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules around snapshots. Their content is the subject of {@code SnapshotModelTest}. */
final class SnapshotCommandsTest {
  private static final long SESSION = 7;
  private static final long FILE = 2;
  private static final int FILE_BYTES = 30_000;

  private final Store store = new MemoryDisk().open();
  private final StateMachine machine = new StateMachine(store, _ -> true);

  /** A Saturday. */
  private Instant now = Instant.parse("2026-01-03T22:30:00Z");

  private String user = "";
  private long index;

  @BeforeEach
  void createVolume() {
    accept(FeatureLevel.raiseTo(FeatureLevel.EXTENDED_STORAGE).toBuilder());
    accept(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    accept(create("db", "", 0));
  }

  @Test
  void severalVolumesGetASnapshotTogetherOrNotAtAll() {
    accept(create("wal", "", 0));
    accept(snapshot("taken", "wal"));

    assertThat(code(snapshot("taken", "db", "wal"))).isEqualTo("SNAPSHOT_EXISTS");
    assertThat(code(snapshot("s", "db", "missing"))).isEqualTo("VOLUME_NOT_FOUND");
    accept(snapshot("both", "db", "wal", "db"));

    assertThat(names("db")).containsExactly("both");
    assertThat(names("wal")).containsExactly("taken", "both");
  }

  @Test
  void badNamesAndCommandsBeyondTheLimitsAreRejected() {
    assertThat(List.of("", "now", "a@b", "a/b", "-a", "a".repeat(256)))
        .map(name -> code(snapshot(name, "db")))
        .containsOnly("INVALID_ARGUMENT");
    assertThat(code(snapshot("s"))).isEqualTo("INVALID_ARGUMENT");
    assertThat(code(schedule(169, 0, 0))).isEqualTo("INVALID_ARGUMENT");
    assertThat(code(schedule(0, 0, -1))).isEqualTo("INVALID_ARGUMENT");
    assertThat(List.of(delete("x"), rollback("x"), create("c", "db@x", 0), open("db@", 1)))
        .map(this::code)
        .containsOnly("SNAPSHOT_NOT_FOUND");

    for (int i = 0; i < SnapshotCommands.MAX_MANUAL_SNAPSHOTS; i++) {
      accept(snapshot("s" + i, "db"));
      accept(open("db@s0", 100 + i));
    }
    assertThat(List.of(snapshot("more", "db"), open("db@now", 1), create("c", "db", 0)))
        .map(this::code)
        .containsOnly("NOT_PERMITTED");
  }

  @Test
  void aChainOfUnfinishedClonesIsBounded() {
    for (int i = 1; i <= 8; i++) {
      accept(create("c" + i, i == 1 ? "db" : "c" + (i - 1), 0));
    }

    assertThat(code(create("c9", "c8", 0))).isEqualTo("VOLUME_IN_USE");
    advance(Duration.ZERO);
    accept(create("c9", "c8", 0));
  }

  @Test
  void aCloneOfASharedVolumeIsShared() {
    accept(update(UpdateVolume.newBuilder().setShared(true)));

    accept(create("copy", "db", 0));

    assertThat(volume("copy").getShared()).isTrue();
  }

  @Test
  void aMountedVolumeIsNotRolledBack() {
    accept(snapshot("s", "db"));
    accept(open("db", SESSION));

    assertThat(code(rollback("s"))).isEqualTo("VOLUME_IN_USE");
    assertThat(names("db")).containsExactly("s");
  }

  @Test
  void aSnapshotSessionCannotWriteAndItsExpiryFreesATemporarySnapshot() {
    accept(open("db@now", SESSION));
    accept(open("db@now", SESSION));

    assertThat(code(makeFile("f"))).isEqualTo("PERMISSION_DENIED");
    assertThat(code(open("db", SESSION))).isEqualTo("INVALID_ARGUMENT");
    assertThat(hasRows(Table.VOLUME_SNAPSHOT)).isTrue();
    advance(Duration.ofMinutes(1));
    assertThat(hasRows(Table.VOLUME_SNAPSHOT)).isFalse();
  }

  @Test
  void theQuotaCountsLiveFilesOnlyAndBindsClonesAndRollbacks() {
    accept(quota(1024));
    accept(open("db", SESSION));
    accept(makeFile("f"));
    accept(snapshot("s", "db"));
    accept(unlink("f"));
    accept(makeFile("g"));
    accept(unlink("g"));
    accept(close());

    assertThat(code(create("small", "db@s", 1023))).isEqualTo("QUOTA_EXCEEDED");
    accept(create("copy", "db@s", 0));
    accept(open("copy", SESSION));
    assertThat(code(makeFile("h"))).isEqualTo("QUOTA_EXCEEDED");
    accept(quota(512));
    assertThat(code(rollback("s"))).isEqualTo("QUOTA_EXCEEDED");
  }

  @Test
  void filesThatAreNewerThanEverySnapshotSaveNoRows() {
    accept(open("db", SESSION));
    accept(snapshot("s", "db"));
    advance(Duration.ofSeconds(1));
    accept(makeFile("f"));
    int saved = count(Table.SAVED_ROW);

    accept(unlink("f"));
    accept(makeFile("f"));

    assertThat(saved).as("the root and its entry").isEqualTo(2);
    assertThat(count(Table.SAVED_ROW)).isEqualTo(saved);
  }

  @Test
  void aScheduleKeepsTheNewestOfEachPeriodAndLeavesManualSnapshots() {
    accept(snapshot("manual", "db"));
    accept(schedule(2, 2, 3));

    for (int i = 0; i <= 2 * 28; i++) {
      advance(i == 0 ? Duration.ZERO : Duration.ofMinutes(30));
    }

    assertThat(names("db"))
        .containsExactly(
            "manual",
            "weekly-2026-01-03-2230",
            "daily-2026-01-04-0000",
            "weekly-2026-01-05-0000",
            "daily-2026-01-05-0000",
            "hourly-2026-01-05-0100",
            "hourly-2026-01-05-0200");
  }

  @Test
  void aMonthlyScheduleFollowsTheCalendarInUtc() {
    accept(FeatureLevel.raiseTo(FeatureLevel.BOUNDED_COMMANDS).toBuilder());
    assertThat(code(monthly(169))).isEqualTo("INVALID_ARGUMENT");
    accept(monthly(4));

    for (String time :
        List.of(
            "2027-11-15T10:00:00Z",
            "2027-12-01T00:00:00Z",
            "2027-12-31T23:00:00Z",
            "2028-01-01T00:00:00Z",
            "2028-01-31T23:00:00Z",
            "2028-02-01T00:00:00Z",
            "2028-02-29T23:00:00Z",
            "2029-02-10T05:00:00Z")) {
      advance(Duration.between(now, Instant.parse(time)));
    }

    assertThat(names("db"))
        .containsExactly(
            "monthly-2027-12-01-0000",
            "monthly-2028-01-01-0000",
            "monthly-2028-02-01-0000",
            "monthly-2029-02-10-0500");
  }

  @Test
  void anOutageCostsOneSnapshotAndAnEndedScheduleNone() {
    accept(schedule(2, 0, 0));
    advance(Duration.ZERO);
    advance(Duration.ofDays(10));
    accept(schedule(2, 0, 0));
    advance(Duration.ofMinutes(1));
    accept(schedule(0, 0, 0));
    advance(Duration.ofDays(1));

    assertThat(names("db")).containsExactly("hourly-2026-01-03-2230", "hourly-2026-01-13-2230");
    assertThat(hasRows(Table.DUE)).isFalse();
  }

  @Test
  void aSchedulePausesInTheTrashAndEndsWithItsVolume() {
    accept(schedule(1, 0, 0));
    advance(Duration.ZERO);
    accept(remove());
    advance(Duration.ofHours(3));
    accept(Command.newBuilder().setUndeleteVolume(UndeleteVolume.newBuilder().setName("db")));
    assertThat(names("db")).containsExactly("hourly-2026-01-03-2230");
    advance(Duration.ofMinutes(30));
    assertThat(names("db")).containsExactly("hourly-2026-01-04-0200");

    accept(remove());
    advance(Duration.ofDays(2));

    assertThat(List.of(Table.DUE, Table.VOLUME, Table.VOLUME_SNAPSHOT)).noneMatch(this::hasRows);
  }

  @Test
  void aReaderMayMountAndCloneASnapshotAndOnlyAWriterMayChangeAny() {
    accept(snapshot("s", "db"));
    enableAuthentication();
    List<Command.Builder> reads = List.of(open("db@s", SESSION), create("copy", "db@s", 0));
    List<Command.Builder> writes =
        List.of(snapshot("t", "db"), schedule(1, 0, 0), rollback("s"), delete("s"));

    user = "other";
    assertThat(reads).map(this::code).containsOnly("PERMISSION_DENIED");
    assertThat(writes).map(this::code).containsOnly("PERMISSION_DENIED");
    user = "reader";
    assertThat(writes).map(this::code).containsOnly("PERMISSION_DENIED");
    reads.forEach(this::accept);
    assertThat(volume("copy").getOwner()).isEqualTo("reader");
    user = "owner";
    writes.forEach(this::accept);
  }

  private void enableAuthentication() {
    for (String name : List.of("root", "owner", "reader", "other")) {
      accept(Command.newBuilder().setAddUser(AddUser.newBuilder().setName(name)));
      accept(Command.newBuilder().setAddRole(AuthRoleAddRequest.newBuilder().setName(name)));
      accept(
          Command.newBuilder()
              .setGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name)));
    }
    StoragePermission.Builder read =
        StoragePermission.newBuilder().setKind(StoragePermission.Kind.VOLUME).setName("db");
    accept(
        Command.newBuilder()
            .setGrantStorage(
                RoleStoragePermission.newBuilder().setRole("reader").setPermission(read)));
    accept(update(UpdateVolume.newBuilder().setOwner("owner")));
    accept(Command.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
  }

  /** Lets time pass, and does the leader's duties. */
  private void advance(Duration time) {
    now = now.plus(time);
    do {
      accept(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(1_000)));
    } while (read(VolumeQueries::hasSweepBacklog));
  }

  @Test
  void snapshotsHoldAtMostThreeTimesTheQuotaButARescueIsPossible() {
    mountWithQuota(FeatureLevel.VERSION_0_8);
    for (String name : List.of("a", "b", "c")) {
      accept(snapshot(name, "db"));
      rewrite();
    }

    assertThat(apply(snapshot("d", "db")).getRefusal().getMessage()).contains("--snapshot-limit");
    accept(open("db@now", 1));
    accept(open("db@now", 2));
    assertThat(code(open("db@now", 3))).isEqualTo("QUOTA_EXCEEDED");

    accept(delete("a"));
    advance(Duration.ZERO);
    accept(snapshot("d", "db"));
    rewrite();
    assertThat(code(snapshot("e", "db"))).isEqualTo("QUOTA_EXCEEDED");
    accept(update(UpdateVolume.newBuilder().setSnapshotLimit(4)));
    accept(snapshot("e", "db"));
  }

  @Test
  void extendedAttributesCountAgainstTheSnapshotLimit() {
    mountWithQuota(FeatureLevel.VERSION_0_8);
    accept(mutation(FileMachine.truncate(FILE, 0).toBuilder()));
    for (int i = 0; i < 4; i++) {
      SetXattr.Builder set =
          SetXattr.newBuilder()
              .setInode(FILE)
              .setName(ByteString.copyFromUtf8("user.a"))
              .setValue(ByteString.copyFromUtf8(Integer.toString(i).repeat(FILE_BYTES)));
      accept(mutation(Operation.newBuilder().setSetXattr(set)));

      assertThat(code(snapshot("s" + i, "db"))).isEqualTo(i < 3 ? "" : "QUOTA_EXCEEDED");
    }
  }

  @Test
  void atTheLimitAScheduleDropsItsOldestSnapshotsButNoManualOne() {
    mountWithQuota(FeatureLevel.VERSION_0_8);
    accept(snapshot("manual", "db"));
    accept(schedule(24, 0, 0));

    rewriteHourly(5);

    assertThat(names("db"))
        .containsExactly("manual", "hourly-2026-01-04-0229", "hourly-2026-01-04-0329");
    assertThat(volume("db").getSnapshots().getDroppedEarlyMillis()).isPositive();
  }

  @Test
  void aScheduleFromBeforeTheUpgradeIsLimitedOnlyOnceItIsChanged() {
    mountWithQuota(FeatureLevel.VERSION_0_7);
    accept(schedule(24, 0, 0));
    accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_8).toBuilder());
    accept(schedule(24, 0, 0));

    rewriteHourly(5);
    assertThat(names("db")).hasSize(5);

    accept(schedule(23, 0, 0));
    rewriteHourly(1);
    assertThat(names("db")).hasSize(3);
  }

  /** With one file that nearly fills the quota. */
  private void mountWithQuota(int level) {
    accept(FeatureLevel.raiseTo(level).toBuilder());
    advance(Duration.ZERO);
    accept(quota(FILE_BYTES + 3_000));
    accept(open("db", SESSION));
    accept(makeFile("file"));
    rewrite();
  }

  private void rewrite() {
    byte[] content = new byte[FILE_BYTES];
    Arrays.fill(content, (byte) index);
    accept(mutation(FileMachine.write(FILE, List.of(FileMachine.inline(0, content))).toBuilder()));
  }

  private void rewriteHourly(int hours) {
    for (int i = 0; i < hours; i++) {
      rewrite();
      accept(close());
      advance(Duration.ofMinutes(59));
      advance(Duration.ZERO);
      for (int step = 0; step < 6; step++) {
        advance(Duration.ofSeconds(10));
      }
      accept(open("db", SESSION));
    }
  }

  private static Command.Builder create(String name, String from, long quotaBytes) {
    return Command.newBuilder()
        .setCreateVolume(
            CreateVolume.newBuilder().setName(name).setFrom(from).setQuotaBytes(quotaBytes));
  }

  private static Command.Builder remove() {
    return Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setName("db"));
  }

  private static Command.Builder snapshot(String name, String... volumes) {
    CreateSnapshot.Builder create =
        CreateSnapshot.newBuilder().setName(name).addAllVolumes(List.of(volumes));
    return Command.newBuilder().setVolumeSnapshot(SnapshotCommand.newBuilder().setCreate(create));
  }

  private static Command.Builder delete(String name) {
    DeleteSnapshot.Builder delete = DeleteSnapshot.newBuilder().setVolume("db").setName(name);
    return Command.newBuilder().setVolumeSnapshot(SnapshotCommand.newBuilder().setDelete(delete));
  }

  private static Command.Builder rollback(String name) {
    RollbackVolume.Builder back = RollbackVolume.newBuilder().setVolume("db").setName(name);
    return Command.newBuilder().setVolumeSnapshot(SnapshotCommand.newBuilder().setRollback(back));
  }

  private static Command.Builder schedule(int hourly, int daily, int weekly) {
    SnapshotSchedule.Builder schedule =
        SnapshotSchedule.newBuilder().setHourly(hourly).setDaily(daily).setWeekly(weekly);
    return update(UpdateVolume.newBuilder().setSnapshotSchedule(schedule));
  }

  private static Command.Builder monthly(int kept) {
    return update(
        UpdateVolume.newBuilder()
            .setSnapshotSchedule(SnapshotSchedule.newBuilder().setMonthly(kept)));
  }

  private static Command.Builder quota(long bytes) {
    return update(UpdateVolume.newBuilder().setQuotaBytes(bytes));
  }

  private static Command.Builder update(UpdateVolume.Builder change) {
    return Command.newBuilder().setUpdateVolume(change.setName("db"));
  }

  private static Command.Builder open(String name, long session) {
    return Command.newBuilder()
        .setOpenSession(
            OpenSession.newBuilder().setVolume(name).setSessionId(session).setTtlMillis(15_000));
  }

  private static Command.Builder close() {
    return Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(SESSION));
  }

  private static Command.Builder makeFile(String name) {
    MakeNode.Builder file =
        MakeNode.newBuilder().setParent(1).setName(ByteString.copyFromUtf8(name)).setMode(0100644);
    return mutation(Operation.newBuilder().setMakeNode(file));
  }

  private static Command.Builder unlink(String name) {
    Unlink.Builder unlink = Unlink.newBuilder().setParent(1).setName(ByteString.copyFromUtf8(name));
    return mutation(Operation.newBuilder().setUnlink(unlink));
  }

  private static Command.Builder mutation(Operation.Builder operation) {
    return Command.newBuilder()
        .setMutateVolume(MutateVolume.newBuilder().setSessionId(SESSION).addOperations(operation));
  }

  private VolumeRecord volume(String name) {
    return read(rows -> VolumeView.requireVolume(rows, name));
  }

  private List<String> names(String volume) {
    long id = volume(volume).getId();
    return read(rows -> SnapshotTable.named(rows, id)).stream()
        .map(VolumeSnapshot::getName)
        .toList();
  }

  private boolean hasRows(Table table) {
    return count(table) > 0;
  }

  private int count(Table table) {
    return RowCounts.count(store, table);
  }

  private <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  private void accept(Command.Builder command) {
    Outcome outcome = apply(command);
    assertThat(outcome.getRefusal().getMessage()).isEmpty();
  }

  private String code(Command.Builder command) {
    return apply(command).getRefusal().getCode();
  }

  private Outcome apply(Command.Builder command) {
    command.setAskedBy(Principal.newBuilder().setUser(user).setAuthRevision(Long.MAX_VALUE));
    return machine
        .apply(new LogPosition(1, ++index), now.toEpochMilli(), List.of(command.build()))
        .outcomes()
        .getFirst();
  }
}
