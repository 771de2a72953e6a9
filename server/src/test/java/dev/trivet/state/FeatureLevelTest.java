package dev.trivet.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthRoleAddRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.AddUser;
import dev.trivet.proto.log.ChangePassword;
import dev.trivet.proto.log.CloseSession;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.DescribeSession;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.StackOptions;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.log.UndeleteVolume;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.log.Workload;
import dev.trivet.proto.volumes.VolumeClaim;
import dev.trivet.state.backup.BackupRuns;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.Trash;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Cursor;
import dev.trivet.store.LogPosition;
import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.store.Table;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rules that begin at feature level 1, and that level 0 keeps the released ones. */
final class FeatureLevelTest {
  private static final long DAY_MILLIS = 24 * 3_600_000L;

  private final Store store;
  private final StateMachine machine;
  private long nowMillis = 1_000;

  FeatureLevelTest(@TempDir Path directory) {
    store = Store.open(directory.resolve("store"), StoreOptions.DEFAULT);
    machine = new StateMachine(store, _ -> true);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void atLevelZeroARemovedVolumeIsDestroyed() {
    create("v");

    assertThat(remove("v").hasDone()).isTrue();
    assertThat(read(Trash::volumes)).isEmpty();
    assertThat(format()).isEqualTo(3);
  }

  @Test
  void aClaimStaysWithItsVolumeButNotWithAClone() {
    VolumeClaim claim = VolumeClaim.newBuilder().setNamespace("shop").setName("data").build();
    raise(FeatureLevel.LARGE_DATA);
    create("v");

    claim("v", claim);
    Outcome clone =
        apply(
            Command.newBuilder()
                .setCreateVolume(CreateVolume.newBuilder().setName("copy").setFrom("v")));

    assertThat(error(claim("v", claim.toBuilder().setName("a\nb").build())))
        .isEqualTo("INVALID_ARGUMENT");
    assertThat(error(claim("v", claim.toBuilder().setDriver("x".repeat(1024)).build())))
        .isEqualTo("INVALID_ARGUMENT");
    assertThat(clone.getVolume())
        .returns("copy", VolumeRecord::getName)
        .returns(false, VolumeRecord::hasClaim);
    assertThat(remove("v").getVolume().getClaim()).isEqualTo(claim);
  }

  @Test
  void aStacksOptionsNeedLevelTenAndOnlyThoseOfTheLastEightStacksStay() {
    raise(FeatureLevel.VERSION_0_6);
    create("v");
    assertThat(error(stackOptions("a", "1k"))).isEqualTo("UPGRADE_NOT_FINALIZED");

    raise(FeatureLevel.VERSION_0_7);
    for (String stack : List.of("a", "b", "c", "d", "e", "f", "g", "h", "a")) {
      stackOptions(stack, "1k");
    }

    assertThat(error(stackOptions("i", "1".repeat(1024)))).isEqualTo("INVALID_ARGUMENT");
    assertThat(stackOptions("i", "1k").getVolume().getStackOptionsList())
        .map(StackOptions::getStack)
        .containsExactly("c", "d", "e", "f", "g", "h", "a", "i");
  }

  @Test
  void aViewerAndTheChangeOfOnesOwnPasswordNeedLevelEleven() {
    raise(FeatureLevel.VERSION_0_7);
    for (String user : List.of("root", "ann")) {
      apply(Command.newBuilder().setAddUser(AddUser.newBuilder().setName(user)));
    }
    grant("root", "root");
    apply(Command.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
    assertThat(error(grant("ann", "viewer"))).isEqualTo("ROLE_NOT_FOUND");
    assertThat(changePassword("ann", Long.MAX_VALUE).getRefusal().getMessage())
        .isEqualTo(ErrorCode.PERMISSION_DENIED.text());

    raise(FeatureLevel.VERSION_0_8);

    assertThat(error(changePassword("ann", Long.MAX_VALUE))).isEmpty();
    assertThat(error(changePassword("ann", 1))).isEqualTo("AUTH_REVISION_OLD");
    assertThat(changePassword("root", Long.MAX_VALUE).getRefusal().getMessage())
        .isEqualTo("permission denied: user 'ann' needs the role root for this");
    assertThat(error(grant("ann", "viewer"))).isEmpty();
    assertThat(machine.access().isViewer("ann")).isTrue();
    apply(asRoot().setAddRole(AuthRoleAddRequest.newBuilder().setName("viewer")));
    assertThat(machine.access().isViewer("ann")).as("with an added role of that name").isFalse();
  }

  private static Command.Builder asRoot() {
    return Command.newBuilder().setAskedBy(Principal.newBuilder().setUser("root"));
  }

  private Outcome grant(String user, String role) {
    return apply(
        asRoot().setGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role)));
  }

  private Outcome changePassword(String user, long authRevision) {
    return apply(
        Command.newBuilder()
            .setAskedBy(Principal.newBuilder().setUser("ann").setAuthRevision(authRevision))
            .setChangePassword(ChangePassword.newBuilder().setName(user)));
  }

  @Test
  void aRemovedBackupScheduleIsNotRevivedByItsLastRun() {
    RunUpdate.Builder nas = RunUpdate.newBuilder().setScheduleName("nas");
    RunUpdate announcement =
        nas.clone().setSchedule(BackupSchedule.newBuilder().setIntervalMillis(1000)).build();
    raise(FeatureLevel.VERSION_0_7);
    assertThat(error(apply(Command.newBuilder().setBackupRun(announcement))))
        .isEqualTo("UPGRADE_NOT_FINALIZED");
    raise(FeatureLevel.VERSION_0_8);
    apply(Command.newBuilder().setBackupRun(announcement));
    apply(Command.newBuilder().setBackupRun(nas.clone().setRun(1).setStep(RunUpdate.Step.RENEW)));
    assertThat(read(BackupRuns::status).getFurtherCount()).isOne();

    apply(
        Command.newBuilder()
            .setBackupRun(nas.clone().setSchedule(BackupSchedule.getDefaultInstance())));
    apply(Command.newBuilder().setBackupRun(nas.setRun(1).setStep(RunUpdate.Step.END)));

    assertThat(read(BackupRuns::status)).isEqualTo(BackupStatus.getDefaultInstance());
  }

  @Test
  void anUpdateWithAnIdSparesAnotherVolumeOfTheName() {
    raise(FeatureLevel.VERSION_0_8);
    UpdateVolume.Builder resize = UpdateVolume.newBuilder().setName("v").setQuotaBytes(1 << 20);
    long former = create("v").getVolume().getId();
    remove("v");
    long present = create("v").getVolume().getId();

    assertThat(error(apply(Command.newBuilder().setUpdateVolume(resize.setId(former)))))
        .isEqualTo("VOLUME_NOT_FOUND");
    assertThat(error(apply(Command.newBuilder().setUpdateVolume(resize.setId(present))))).isEmpty();
  }

  private Outcome stackOptions(String stack, String quota) {
    StackOptions.Builder options = StackOptions.newBuilder().setStack(stack);
    options.addOptionsBuilder().setName("quota").setValue(quota);
    return apply(
        Command.newBuilder()
            .setUpdateVolume(UpdateVolume.newBuilder().setName("v").setStackOptions(options)));
  }

  @Test
  void theLevelNeverFallsAndRaisesTheStoreFormat() {
    raise(1);
    raise(0);

    assertThat(machine.featureLevel()).isEqualTo(1);
    assertThat(format()).isEqualTo(4);
  }

  @Test
  void aLevelThatThisBuildLacksStopsTheNode() {
    assertThatThrownBy(() -> raise(FeatureLevel.HIGHEST + 1))
        .hasMessageContaining("supports levels up to");
  }

  @Test
  void aRemovedVolumeKeepsItsFilesUntilItsRetentionEnds() {
    raise(1);
    apply(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    long session = mount("v");
    write(session, 1);
    apply(Command.newBuilder().setCloseSession(CloseSession.newBuilder().setSessionId(session)));
    long id = remove("v").getVolume().getId();

    expireAfter(DAY_MILLIS - 1);
    assertThat(read(Trash::volumes)).extracting(VolumeRecord::getUsedBytes).containsExactly(1000L);
    List<Slice> slices = read(rows -> VolumeQueries.slices(rows, id, 2, 0, 1000, 10));
    assertThat(slices).hasSize(1);

    expireAfter(1);
    for (Table table : List.of(Table.VOLUME, Table.INODE, Table.SLICE, Table.DUE, Table.SWEEP)) {
      try (ReadView view = store.view();
          Cursor rows = view.scan(table, new byte[0], null)) {
        assertThat(rows.next()).as("rows in %s", table).isFalse();
      }
    }
    assertThat(read(Trash::volumes)).isEmpty();
  }

  @Test
  void aRestoredVolumeDoesNotExpire() {
    raise(1);
    apply(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
    create("v");
    remove("v");
    apply(Command.newBuilder().setUndeleteVolume(UndeleteVolume.newBuilder().setName("v")));

    expireAfter(2 * DAY_MILLIS);

    assertThat(read(VolumeQueries::volumes)).extracting(VolumeRecord::getName).containsExactly("v");
  }

  @Test
  void aQuotaCannotBeSetBelowWhatTheVolumeUses() {
    raise(1);
    write(mount("v"), 1);

    assertThat(error(quota("v", 1000))).isEqualTo("INVALID_ARGUMENT");
    assertThat(quota("v", 1 << 20).getVolume().getQuotaBytes()).isEqualTo(1 << 20);
  }

  @Test
  void aVolumeCannotReferToTheExtentOfAnother() {
    raise(1);

    assertThat(error(write(mount("a"), 7))).isEmpty();
    assertThat(error(write(mount("b"), 7))).isEqualTo("PERMISSION_DENIED");
  }

  @Test
  void onlyVolumesCreatedFromLevelTwoOnAreDurableAtFsync() {
    raise(1);
    create("old");
    UpdateVolume.Builder change =
        UpdateVolume.newBuilder().setName("old").setDurability(Durability.DURABILITY_FSYNC);

    raise(2);
    create("young");

    assertThat(read(VolumeQueries::volumes))
        .extracting(VolumeRecord::getDurability)
        .containsExactly(Durability.DURABILITY_UNSPECIFIED, Durability.DURABILITY_FSYNC);
    assertThat(error(apply(Command.newBuilder().setUpdateVolume(change.setDurabilityValue(9)))))
        .isEqualTo("INVALID_ARGUMENT");
  }

  @Test
  void workloadsAreLimitedAndDoNotRenewTheSession() {
    raise(FeatureLevel.BOUNDED_COMMANDS);
    long session = mount("v");
    SessionRecord opened = read(rows -> VolumeQueries.requireSession(rows, session));
    Workload web = Workload.newBuilder().setService("web").setContainer("web.1").build();
    Workload tooLong = web.toBuilder().setContainer("x".repeat(129)).build();
    nowMillis += 1_000;
    assertThat(describe(session, nCopies(16, web)).hasDone()).isTrue();
    assertThat(describe(session, List.of(web)).hasDone()).isTrue();
    assertThat(error(describe(session, nCopies(17, web)))).isEqualTo("INVALID_ARGUMENT");
    assertThat(error(describe(session, List.of(tooLong)))).isEqualTo("INVALID_ARGUMENT");
    assertThat(error(describe(session + 1, List.of(web)))).isEqualTo("SESSION_EXPIRED");

    SessionRecord described = read(rows -> VolumeQueries.requireSession(rows, session));
    assertThat(described).isEqualTo(opened.toBuilder().addWorkloads(web).build());
  }

  private Outcome describe(long session, List<Workload> workloads) {
    return apply(
        Command.newBuilder()
            .setDescribeSession(
                DescribeSession.newBuilder().setSessionId(session).addAllWorkloads(workloads)));
  }

  private void raise(int level) {
    apply(FeatureLevel.raiseTo(level).toBuilder());
  }

  private Outcome create(String name) {
    return apply(Command.newBuilder().setCreateVolume(CreateVolume.newBuilder().setName(name)));
  }

  private Outcome remove(String name) {
    return apply(Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setName(name)));
  }

  private Outcome claim(String name, VolumeClaim claim) {
    return apply(
        Command.newBuilder()
            .setUpdateVolume(UpdateVolume.newBuilder().setName(name).setClaim(claim)));
  }

  private Outcome quota(String name, long bytes) {
    return apply(
        Command.newBuilder()
            .setUpdateVolume(UpdateVolume.newBuilder().setName(name).setQuotaBytes(bytes)));
  }

  private long mount(String name) {
    long id = create(name).getVolume().getId();
    apply(
        Command.newBuilder()
            .setOpenSession(
                OpenSession.newBuilder().setVolume(name).setSessionId(id).setTtlMillis(10_000)));
    return id;
  }

  /** Creates a file, inode 2, of 1,000 bytes in an extent. */
  private Outcome write(long session, int extent) {
    ByteString id = ByteString.copyFrom(new ExtentId(extent, extent).toBytes());
    MakeNode file =
        MakeNode.newBuilder()
            .setParent(1)
            .setName(ByteString.copyFromUtf8("f"))
            .setMode(0100644)
            .build();
    Slice slice =
        Slice.newBuilder()
            .setLength(1000)
            .setExtent(ExtentRange.newBuilder().setExtentId(id))
            .build();
    return apply(
        Command.newBuilder()
            .setMutateVolume(
                MutateVolume.newBuilder()
                    .setSessionId(session)
                    .setUploadBeganMillis(nowMillis)
                    .addOperations(Operation.newBuilder().setMakeNode(file))
                    .addOperations(
                        Operation.newBuilder()
                            .setWrite(Write.newBuilder().setInode(2).addSlices(slice)))));
  }

  private void expireAfter(long millis) {
    nowMillis += millis;
    apply(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(100)));
  }

  private Outcome apply(Command.Builder command) {
    LogPosition next = new LogPosition(1, store.applied().index() + 1);
    return machine.apply(next, nowMillis, List.of(command.build())).outcomes().getFirst();
  }

  private int format() {
    try (ReadView view = store.view()) {
      return Objects.requireNonNull(view.get(Table.LOCAL, "format".getBytes(UTF_8)))[0];
    }
  }

  private <T> T read(Function<Rows, T> query) {
    try (ReadView view = store.view()) {
      return query.apply(view);
    }
  }

  private static String error(Outcome outcome) {
    return outcome.getRefusal().getCode();
  }
}
