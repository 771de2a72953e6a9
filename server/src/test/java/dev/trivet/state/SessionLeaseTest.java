package dev.trivet.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.etcd.AuthEnableRequest;
import dev.trivet.proto.etcd.AuthRoleAddRequest;
import dev.trivet.proto.etcd.AuthUserGrantRoleRequest;
import dev.trivet.proto.log.AddUser;
import dev.trivet.proto.log.ChangePassword;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.DeleteVolume;
import dev.trivet.proto.log.ExpireDue;
import dev.trivet.proto.log.LeaseTerms;
import dev.trivet.proto.log.MutateVolume;
import dev.trivet.proto.log.OpenSession;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.Principal;
import dev.trivet.proto.log.RenewSession;
import dev.trivet.proto.log.StoragePermission;
import dev.trivet.proto.log.TakeLeadership;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.MountTable;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a session with a lease lapses, and what ends it then. */
final class SessionLeaseTest {
  private static final long LEASE = 5_000;
  private static final long TTL = 15_000;
  private static final long ROUND = 200;
  private static final String OK = "";
  private static final String IN_USE = "VOLUME_IN_USE";
  private static final String FENCED = "SESSION_EXPIRED";

  private final Store store = new MemoryDisk().open();
  private final StateMachine machine = new StateMachine(store, _ -> true);
  private final LeaseTerms.Builder terms = LeaseTerms.newBuilder().setMillis(LEASE);
  private long term;
  private long millis = 1_000_000;
  private long sequence;
  private String user = "root";

  SessionLeaseTest() {
    elect();
    apply(FeatureLevel.raiseTo(FeatureLevel.SHORT_LEASES).toBuilder());
    apply(
        Command.newBuilder()
            .setCreateVolume(CreateVolume.newBuilder().setName("v").setShared(true)));
  }

  @AfterEach
  void closeStore() {
    store.close();
  }

  @Test
  void anotherMountGetsTheVolumeAsSoonAsTheLeaseHasRunOut() {
    open(1, false);
    pass(LEASE - ROUND);
    assertThat(open(2, false)).isEqualTo(IN_USE);
    pass(ROUND);
    assertThat(open(2, false)).isEqualTo(OK);
    assertThat(List.of(renew(1), write(1))).containsOnly(FENCED);
  }

  @Test
  void withoutACompetitorALapsedSessionLastsTenMinutes() {
    open(1, false);
    pass(600_000);
    assertThat(isLapsed(1)).isTrue();
    assertThat(List.of(write(1), renew(1))).containsOnly(OK);
    assertThat(open(2, false)).isEqualTo(IN_USE);
    pass(LEASE + 600_000);
    assertThat(renew(1)).isEqualTo(FENCED);
  }

  @Test
  void aDeletionIsACompetitorAndACloneIsNot() {
    open(1, false);
    pass(LEASE);
    assertThat(
            apply(
                Command.newBuilder()
                    .setCreateVolume(CreateVolume.newBuilder().setName("c").setFrom("v"))))
        .isEqualTo(OK);
    assertThat(isLapsed(1)).isTrue();
    assertThat(apply(Command.newBuilder().setDeleteVolume(DeleteVolume.newBuilder().setName("v"))))
        .isEqualTo(OK);
    assertThat(renew(1)).isEqualTo(FENCED);
  }

  @Test
  void aPausedClusterLeavesTheMountTimeToRenew() {
    open(1, false);
    millis += 3_600_000;
    assertThat(open(2, false)).isEqualTo(IN_USE);
    pass(LEASE / 2);
    assertThat(open(2, false)).isEqualTo(IN_USE);
    assertThat(renew(1)).isEqualTo(OK);
  }

  @ParameterizedTest
  @CsvSource({"1000, 5000", "60000, 15000"})
  void aNewLeaderRestartsTheLeaseAndGrantsMoreAfterALongOutage(long outage, long granted) {
    open(1, false);
    pass(3_000);
    millis += outage;
    elect();
    assertLapsesAfter(granted);
    elect();
    assertThat(isLapsed(1)).isTrue();
  }

  @Test
  void aVolumeWithSparesHasAShorterLeaseExceptInAHandover() {
    Command.Builder update =
        Command.newBuilder()
            .setUpdateVolume(
                UpdateVolume.newBuilder().setName("v").setShared(false).setSpares(true));
    apply(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5).toBuilder());
    assertThat(apply(update)).isEqualTo(OK);
    open(1, false);
    millis += 60_000;
    elect();
    assertLapsesAfter(3_000);
    renew(1);
    assertLapsesAfter(3_000);
    renew(1, LeaseTerms.newBuilder().setMillis(TTL));
    assertLapsesAfter(TTL);
  }

  @Test
  void aDelayedRenewalDoesNotShortenTheLeaseOfAHandover() {
    open(1, false);
    renew(1, LeaseTerms.newBuilder().setMillis(Long.MAX_VALUE));
    renew(1);
    assertLapsesAfter(TTL);
  }

  @Test
  void aLeaderWhoseClockIsAheadDoesNotShortenWhatWasGranted() {
    open(1, false);
    renewWithoutTerms(1);
    term++;
    millis += 60_000;
    renew(1);
    elect();
    assertLapsesAfter(TTL);
  }

  @Test
  void anOlderMountThatResumesTheSessionHasItsTtlAndNoMore() {
    open(1, false);
    renewWithoutTerms(1);
    pass(TTL - ROUND);
    assertThat(open(2, false)).isEqualTo(IN_USE);
    pass(ROUND);
    assertThat(renew(1)).isEqualTo(FENCED);
  }

  @Test
  void aChangeWaitsForASharedMountUntilItsLeaseHasRunOut() {
    openShared();
    write(2);
    pass(LEASE - ROUND, 2);
    assertThat(feed(2).getStatus().getSeenByOthers()).isZero();
    pass(ROUND);
    assertThat(feed(2).getStatus().getSeenByOthers()).isOne();
    assertThat(renew(1)).isEqualTo(FENCED);
  }

  @Test
  void aLapsedSharedMountOutlastsNewMountsAndOtherLocksButNoChange() {
    openShared();
    lock(1, 7);
    write(1);
    pass(LEASE, 2);
    assertThat(List.of(open(3, true), lock(2, 8))).containsOnly(OK);
    assertThat(isLapsed(1)).isTrue();
    write(2);
    assertThat(renew(1)).isEqualTo(FENCED);
  }

  @Test
  void mountsThatLapseTogetherCompeteOnlyWhenOneReturns() {
    openShared();
    write(2);
    pass(2 * LEASE);
    assertThat(List.of(isLapsed(1), isLapsed(2))).containsOnly(true);
    assertThat(List.of(renew(2), renew(1))).containsExactly(OK, FENCED);
  }

  @Test
  void aLapseWakesTheWaitersForALockWhoseRequestThenEndsTheHolder() {
    terms.setIsResumable(true);
    openShared();
    lock(1, 7);
    lock(2, 7);
    pass(LEASE, 2);
    assertThat(feed(2).getStatus().getUnlocks()).isOne();
    lock(2, 7);
    assertThat(resume(1, 1)).isEqualTo(FENCED);
  }

  @Test
  void aNewMountEndsALapsedOneThatWasAlone() {
    open(1, true);
    update(1, MountUpdate.newBuilder().setAlone(true));
    pass(LEASE);
    open(2, true);
    assertThat(List.of(write(2), renew(1))).containsExactly(OK, FENCED);
  }

  @Test
  void onlyANewProcessResumesABypassedMountAndGetsTheChangesThatItMissed() {
    bypassFirstMount();
    assertThat(feed(2).getStatus().getSeenByOthers()).isOne();
    assertThat(List.of(renew(1), write(1), lock(1, 7), resume(1, 1))).containsOnly(FENCED);

    assertThat(resume(1, 2)).isEqualTo(OK);
    write(2);

    assertThat(feed(1).getChangesList()).hasSize(2);
    assertThat(feed(2).getStatus().getSeenByOthers()).isLessThan(2);
  }

  @Test
  void aBypassedMountEndsAfterThirtySeconds() {
    bypassFirstMount();
    pass(30_000);
    assertThat(resume(1, 2)).isEqualTo(FENCED);
  }

  @Test
  void aBypassedMountEndsBeforeItsBacklogStopsAWriter() {
    bypassFirstMount();
    update(2, MountUpdate.newBuilder().setAcknowledged(1));
    for (int i = 0; i < MountTable.MAX_BACKLOG; i++) {
      assertThat(write(2)).isEqualTo(OK);
    }
    assertThat(resume(1, 2)).isEqualTo(FENCED);
  }

  @ParameterizedTest
  @CsvSource({"6, '', SESSION_EXPIRED", "7, VOLUME_IN_USE, ''"})
  void fromLevelSevenAReaderDoesNotReplaceALapsedWriter(int level, String reader, String writer) {
    addUsers(level);
    open(1, false);
    pass(LEASE);

    assertThat(as("ann", () -> open(2, false))).isEqualTo(reader);
    assertThat(renew(1)).isEqualTo(writer);
  }

  @Test
  void aReaderReplacesOnlyItsOwnLapsedMount() {
    addUsers(FeatureLevel.LARGE_DATA);
    as("ann", () -> open(1, false));
    pass(LEASE);

    assertThat(as("bob", () -> open(2, false))).isEqualTo(IN_USE);
    assertThat(as("ann", () -> open(3, false))).isEqualTo(OK);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReaderFencesNoSharedMountByJoiningOrLocking(boolean isAlone) {
    addUsers(FeatureLevel.LARGE_DATA);
    open(1, true);
    lock(1, 7);
    update(1, MountUpdate.newBuilder().setAlone(isAlone));
    assertThat(as("ann", () -> open(2, true))).isEqualTo(OK);
    pass(2 * LEASE, 2);

    as("ann", () -> lock(2, 7));

    assertThat(renew(1)).isEqualTo(OK);
  }

  @Test
  void readersThatTakeEveryPlaceNeitherEndNorKeepOutAWriter() {
    addUsers(FeatureLevel.LARGE_DATA);
    open(1, true);
    pass(LEASE);
    LongStream.rangeClosed(2, MountTable.MAX_MOUNTS).forEach(id -> as("ann", () -> open(id, true)));

    assertThat(as("ann", () -> open(1000, true))).isEqualTo(IN_USE);
    assertThat(List.of(renew(1), open(1001, true), renew(1))).containsOnly(OK);
  }

  @Test
  void aWriterWhoMayNowOnlyReadCannotKeepTheVolume() {
    addUsers(FeatureLevel.LARGE_DATA);
    grant(true);
    as("ann", () -> open(1, false));
    grant(false);

    assertThat(as("ann", () -> renew(1))).isEqualTo("PERMISSION_DENIED");
    pass(LEASE);
    assertThat(open(2, false)).isEqualTo(OK);
  }

  @ParameterizedTest
  @CsvSource({"6, 10000, SESSION_EXPIRED", "7, 120000, ''", "7, 126000, SESSION_EXPIRED"})
  void sharedMountsHaveTwoMinutesToReturnAfterAPasswordChange(int level, long away, String result) {
    addUsers(level);
    openShared();
    lock(1, 7);
    changePassword();
    write(2);
    update(2, MountUpdate.newBuilder().setAcknowledged(1));

    pass(away, 2);
    lock(2, 7);

    assertThat(renew(1)).isEqualTo(result);
  }

  @Test
  void aLockedOutMountIsKeptForHoursButOnlyUntilItHasRenewed() {
    addUsers(FeatureLevel.LARGE_DATA);
    open(1, false);
    changePassword();
    for (String result : List.of(OK, FENCED)) {
      for (int hour = 0; hour < 20; hour++) {
        millis += 3_600_000;
        pass(ROUND);
      }
      assertThat(renew(1)).isEqualTo(result);
    }
  }

  /** Root owns the volume, and ann and bob may read it. */
  private void addUsers(int level) {
    apply(FeatureLevel.raiseTo(level).toBuilder());
    apply(Command.newBuilder().setAddRole(AuthRoleAddRequest.newBuilder().setName("guests")));
    grant(false);
    for (String name : List.of("root", "ann", "bob")) {
      apply(Command.newBuilder().setAddUser(AddUser.newBuilder().setName(name)));
      apply(
          Command.newBuilder()
              .setGrantRole(
                  AuthUserGrantRoleRequest.newBuilder()
                      .setUser(name)
                      .setRole(name.equals("root") ? name : "guests")));
    }
    apply(
        Command.newBuilder()
            .setUpdateVolume(UpdateVolume.newBuilder().setName("v").setOwner("root")));
    assertThat(apply(Command.newBuilder().setAuthEnable(AuthEnableRequest.getDefaultInstance())))
        .isEqualTo(OK);
    pass(LEASE);
  }

  private void grant(boolean isWritable) {
    Command.Builder command = Command.newBuilder();
    command
        .getGrantStorageBuilder()
        .setRole("guests")
        .getPermissionBuilder()
        .setKind(StoragePermission.Kind.VOLUME)
        .setName("v")
        .setIsWritable(isWritable);
    assertThat(apply(command)).isEqualTo(OK);
  }

  private void changePassword() {
    apply(Command.newBuilder().setChangePassword(ChangePassword.newBuilder().setName("root")));
  }

  private String as(String name, Supplier<String> request) {
    user = name;
    try {
      return request.get();
    } finally {
      user = "root";
    }
  }

  private void bypassFirstMount() {
    terms.setIsResumable(true);
    openShared();
    resume(1, 1);
    write(2);
    pass(LEASE, 2);
  }

  private void assertLapsesAfter(long granted) {
    pass(granted - ROUND);
    assertThat(isLapsed(1)).isFalse();
    pass(ROUND);
    assertThat(isLapsed(1)).isTrue();
  }

  /** Runs the leader's rounds, while the given sessions are renewed each second. */
  private void pass(long elapsed, long... renewed) {
    for (long passed = ROUND; passed <= elapsed; passed += ROUND) {
      millis += ROUND;
      apply(Command.newBuilder().setExpireDue(ExpireDue.newBuilder().setLimit(100)));
      if (passed % 1_000 == 0) {
        Arrays.stream(renewed).forEach(this::renew);
      }
    }
  }

  private void elect() {
    term++;
    apply(Command.newBuilder().setTakeLeadership(TakeLeadership.getDefaultInstance()));
  }

  private void openShared() {
    open(1, true);
    open(2, true);
  }

  private String open(long session, boolean canShare) {
    OpenSession.Builder open = OpenSession.newBuilder().setVolume("v").setSessionId(session);
    open.setTtlMillis(TTL).setCanShare(canShare).setLease(terms);
    return apply(Command.newBuilder().setOpenSession(open));
  }

  private String renew(long session) {
    return renew(session, terms);
  }

  private String renew(long session, LeaseTerms.Builder lease) {
    return apply(
        Command.newBuilder()
            .setRenewSession(RenewSession.newBuilder().setSessionId(session).setLease(lease)));
  }

  private void renewWithoutTerms(long session) {
    apply(Command.newBuilder().setRenewSession(RenewSession.newBuilder().setSessionId(session)));
  }

  private String resume(long session, long process) {
    return renew(session, terms.clone().setResumption(process));
  }

  private String write(long session) {
    MutateVolume.Builder mutation =
        MutateVolume.newBuilder().setSessionId(session).setSequence(++sequence);
    mutation.addOperationsBuilder().getSetAttributesBuilder().setInode(1).setMode(0700);
    return apply(Command.newBuilder().setMutateVolume(mutation));
  }

  private String lock(long session, long inode) {
    MountUpdate.Builder update = MountUpdate.newBuilder();
    update.getLocksBuilder().setInode(inode).setWaits(true).addRangesBuilder().setIsExclusive(true);
    return update(session, update);
  }

  private String update(long session, MountUpdate.Builder update) {
    return apply(
        Command.newBuilder().setUpdateMount(update.setSessionId(session).setSequence(++sequence)));
  }

  /** Returns the code of the rejection. */
  private String apply(Command.Builder command) {
    LogPosition position = new LogPosition(term, store.applied().index() + 1);
    Outcome outcome =
        machine
            .apply(
                position,
                millis,
                List.of(command.setAskedBy(Principal.newBuilder().setUser(user)).build()))
            .outcomes()
            .getFirst();
    return outcome.getRefusal().getCode();
  }

  /** Throws if the session is fenced. */
  private boolean isLapsed(long session) {
    try (ReadView view = store.view()) {
      return VolumeQueries.requireSession(view, session).getLease().getLapsedMillis() != 0;
    }
  }

  private ChangeFeed feed(long session) {
    try (ReadView view = store.view()) {
      return ChangeFeeds.feed(view, VolumeQueries.requireSession(view, session), 0).build();
    }
  }
}
