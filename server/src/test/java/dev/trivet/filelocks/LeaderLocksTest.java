package dev.trivet.filelocks;

import static dev.trivet.proto.sessions.LocksResponse.Status.DECIDED;
import static dev.trivet.proto.sessions.LocksResponse.Status.FULL;
import static dev.trivet.proto.sessions.LocksResponse.Status.RECOVERING;
import static dev.trivet.proto.sessions.LocksResponse.Status.STALE;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.DelegationRules;
import dev.trivet.posix.LockRanges;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sessions.LockTurn;
import dev.trivet.proto.sessions.LocksDecision;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.Leadership;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.LockEpochs;
import dev.trivet.store.LogPosition;
import dev.trivet.store.MemoryDisk;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader's locks on the real state machine. At the start, A and B have reported none. */
final class LeaderLocksTest implements CommandLog {
  private static final long A = 1;
  private static final long B = 2;
  private static final long C = 3;
  private static final String EXCLUSIVE = "{ end: 9 is_exclusive: true }";
  private static final String LOCK = "update { inode: 2 ranges " + EXCLUSIVE + " }";
  private static final String UNLOCK = "update { inode: 2 }";
  private static final String WAIT =
      "update { inode: 2 waits: true ranges %s awaited %s }".formatted(EXCLUSIVE, EXCLUSIVE);

  private final Store store = new MemoryDisk().open();
  private final StateMachine machine = new StateMachine(store, _ -> true);
  private final LeaderLocks locks = new LeaderLocks(this, store, () -> this.nanos);
  private Supplier<CompletableFuture<Long>> confirmation = () -> completedFuture(0L);
  private long nanos;
  private long millis = 1_000_000;
  private boolean isLeading = true;
  private long term = 1;
  private long sequence;

  LeaderLocksTest() {
    accept(FeatureLevel.raiseTo(FeatureLevel.VERSION_0_5));
    accept("take_leadership {}");
    accept("create_volume { name: 'v' shared: true }");
    join(A, "v");
    join(B, "v");
  }

  @Test
  void aNewLeaderGrantsNothingUntilEveryMountHasReportedOrEnded() {
    join(C, "v");
    elect();
    report(A, "files { inode: 2 ranges " + EXCLUSIVE + " }");
    report(B, "");
    String other = "update { inode: 3 ranges " + EXCLUSIVE;

    assertThat(decide(B, other + " }").getStatus()).isEqualTo(RECOVERING);
    assertThat(decide(B, other + " is_test: true }").getStatus()).isEqualTo(RECOVERING);
    accept("close_session { session_id: 3 }");

    assertThat(isGranted(B, other + " }")).isTrue();
    assertThat(isGranted(B, LOCK)).isFalse();
  }

  @Test
  void aReportCountsOnlyWithItsLastPageAndDropsWhatItLeavesOut() {
    assertThat(isGranted(A, LOCK)).isTrue();
    report(A, "");
    assertThat(isGranted(B, LOCK)).isTrue();
    elect();
    report(A, "");

    decide(B, "report { files { inode: 2 ranges " + EXCLUSIVE + " } }");
    long first = sequence;
    assertThat(decide(A, LOCK).getStatus()).isEqualTo(RECOVERING);
    decide(B, "report { first_sequence: " + first + " }");

    assertThat(decide(A, LOCK).getResult().hasConflict()).isTrue();
  }

  @Test
  void aLateRequestOrOneOfAnotherEpochChangesNothing() {
    LocksRequest late = request(A, UNLOCK);
    assertThat(isGranted(A, LOCK)).isTrue();
    LocksRequest.Builder outdated = request(A, UNLOCK).toBuilder();
    outdated.getEpochBuilder().setTerm(term + 1);

    assertThat(decide(late).getResponse().getStatus()).isEqualTo(STALE);
    assertThat(decide(outdated.build()).getResponse().getStatus()).isEqualTo(STALE);
    assertThat(isGranted(B, LOCK)).isFalse();
  }

  @Test
  void anUnlockWaitsForALeaderThatHasTheHoldersLastChange() {
    assertThat(isGranted(A, LOCK)).isTrue();

    assertThat(decide(A, UNLOCK + " last_change: 1").getStatus()).isEqualTo(STALE);
    assertThat(isGranted(B, LOCK)).isFalse();
  }

  @Test
  void aLeaderThatLagsCatchesUpBeforeItRejectsAMount() {
    LocksRequest early = request(A, LOCK).toBuilder().setSessionId(C).build();
    confirmation =
        () -> {
          open(C, "v");
          return completedFuture(0L);
        };

    assertThat(decide(early).getResponse().getStatus()).isEqualTo(DECIDED);
  }

  @Test
  void aDeposedLeaderReportsNeitherAnEndedSessionNorAConflict() {
    assertThat(isGranted(A, LOCK)).isTrue();
    LocksRequest unknown = request(A, LOCK).toBuilder().setSessionId(C).build();
    assertFails(unknown, ErrorCode.SESSION_EXPIRED);

    confirmation = () -> CompletableFuture.failedFuture(ErrorCode.NOT_LEADER.exception());

    assertFails(unknown, ErrorCode.NOT_LEADER);
    assertFails(request(B, LOCK), ErrorCode.NOT_LEADER);
  }

  @Test
  void waitersAreToldInOrderAndOneThatStopsAskingLosesItsPlace() {
    join(C, "v");
    assertThat(isGranted(A, LOCK)).isTrue();
    CompletableFuture<LockTurn> first = queue(B);
    nanos += LockedFile.PLACE.toNanos() / 2;
    CompletableFuture<LockTurn> second = queue(C);

    decide(A, UNLOCK);
    assertThat(first.resultNow().getHasCome()).isTrue();
    assertThat(second).isNotDone();
    assertThat(decide(A, WAIT).getResult().getGaveWay()).isTrue();
    nanos += LockedFile.PLACE.toNanos() / 2;
    locks.sweep();

    assertThat(second.resultNow().getHasCome()).isTrue();
    assertThat(isGranted(C, WAIT)).isTrue();
  }

  @Test
  void theMemoryOfLocksIsLimitedAndOneVolumeCannotTakeAllOfIt() {
    for (long session = 10; session < 13; session++) {
      accept("create_volume { name: 'v%d' shared: true }".formatted(session));
      join(session, "v" + session);
    }

    fill(10, "");
    fill(10, "is_held: true");
    assertThat(isGranted(A, LOCK)).isTrue();
    fill(11, "");
    assertThat(decide(12, manyRanges(2, "")).getStatus()).isEqualTo(FULL);
    assertThat(isGranted(12, manyRanges(2, "is_held: true"))).isTrue();
    fill(11, "is_held: true");
    fill(12, "is_held: true");

    assertThat(locks.usedBytes()).isBetween(23L << 20, 24L << 20);
    assertThat(isGranted(B, LOCK)).isFalse();
    assertThat(isGranted(A, UNLOCK)).isTrue();
  }

  @Test
  void theMemoryIsFreedWhenASessionOrTheTermEnds() {
    assertThat(isGranted(A, LOCK)).isTrue();
    CompletableFuture<LockTurn> turn = queue(B);
    accept("close_session { session_id: 1 }");
    locks.sweep();
    assertThat(turn.resultNow().getHasCome()).isTrue();
    assertThat(isGranted(B, WAIT)).isTrue();
    assertThat(locks.usedBytes()).isEqualTo(LockMemory.cost(1));

    elect();
    locks.sweep();

    assertThat(locks.usedBytes()).isZero();
  }

  @Test
  void aRepeatedRequestIsStale() {
    LocksRequest lock = request(A, LOCK);
    assertThat(decide(lock).getResponse().getStatus()).isEqualTo(DECIDED);

    assertThat(decide(lock).getResponse().getStatus()).isEqualTo(STALE);
  }

  @Test
  void onlyTheLeaderOfTheAppliedTermDecides() {
    LocksRequest request = request(A, LOCK);

    isLeading = false;
    assertFails(request, ErrorCode.NOT_LEADER);
    isLeading = true;
    term++;
    assertFails(request, ErrorCode.NOT_LEADER);
  }

  @Test
  void aTestTakesNoLockAndAHolderDoesNotConflictWithItself() {
    String test = "update { inode: 2 is_test: true ranges " + EXCLUSIVE + " }";

    assertThat(isGranted(B, test)).isTrue();
    assertThat(isGranted(A, LOCK)).isTrue();
    assertThat(isGranted(A, LOCK)).isTrue();
    assertThat(isGranted(B, test)).isFalse();
    assertThat(decide(B, test).getResult().getGaveWay()).isFalse();
  }

  @Test
  void anUnlockNeedsNoReportsAndFreesTheMemory() {
    elect();
    report(A, "files { inode: 2 ranges " + EXCLUSIVE + " }");

    assertThat(isGranted(A, UNLOCK)).isTrue();

    assertThat(locks.usedBytes()).isZero();
  }

  @Test
  void theFirstRequestOfAnEpochFreesTheLocksOfThePreviousOne() {
    assertThat(isGranted(A, LOCK)).isTrue();
    elect();

    report(B, "");

    assertThat(locks.usedBytes()).isZero();
  }

  @Test
  void invalidRequestsAreRejected() {
    String backwards = "{ inode: 2 ranges { start: 5 end: 4 } }";
    accept("create_volume { name: 'exclusive' }");
    open(C, "exclusive");

    assertFails(request(A, "update " + backwards), ErrorCode.INVALID_ARGUMENT);
    assertFails(request(A, "report { files " + backwards + " }"), ErrorCode.INVALID_ARGUMENT);
    assertFails(request(C, LOCK), ErrorCode.INVALID_ARGUMENT);
    assertThat(locks.usedBytes()).isZero();
  }

  @Test
  void aMountLocksALimitedNumberOfFiles() {
    LocksRequest.Builder request = request(A, LOCK).toBuilder();
    for (int i = 0; i < LockRanges.MAX_FILES; i++) {
      request.setSequence(++sequence).getUpdateBuilder().setInode(2 + i);
      assertThat(decide(request.build()).getResponse().getStatus()).isEqualTo(DECIDED);
    }
    String further = "update { inode: 9999 ranges " + EXCLUSIVE + " }";

    assertFails(request(A, further), ErrorCode.INVALID_ARGUMENT);
    assertThat(isGranted(A, LOCK)).as("a file that it has locked").isTrue();
    assertThat(isGranted(A, UNLOCK)).isTrue();
    assertThat(isGranted(A, further)).isTrue();
  }

  @Test
  void aWaiterThatAsksAgainKeepsItsPlace() {
    join(C, "v");
    assertThat(isGranted(A, LOCK)).isTrue();
    CompletableFuture<LockTurn> replaced = queue(B);
    nanos += LockedFile.PLACE.toNanos() - 1;
    CompletableFuture<LockTurn> later = queue(C);
    CompletableFuture<LockTurn> again = queue(B);
    nanos += LockedFile.PLACE.toNanos() - 1;

    decide(A, UNLOCK);

    assertThat(replaced.resultNow().getHasCome()).isFalse();
    assertThat(again.resultNow().getHasCome()).isTrue();
    assertThat(later).isNotDone();
  }

  @ParameterizedTest
  @ValueSource(strings = {"gives up", "expires", "ends"})
  void aWaiterThatLeavesPassesItsTurnToTheNext(String how) {
    join(C, "v");
    assertThat(isGranted(A, LOCK)).isTrue();
    CompletableFuture<LockTurn> first = queue(B);
    nanos++;
    CompletableFuture<LockTurn> second = queue(C);

    switch (how) {
      case "gives up" -> assertThat(decide(B, "wait_ended: 2").getStatus()).isEqualTo(DECIDED);
      case "expires" -> nanos += LockedFile.PLACE.toNanos() - 1;
      default -> accept("close_session { session_id: 2 }");
    }
    decide(A, UNLOCK);

    assertThat(first.resultNow().getHasCome()).isFalse();
    assertThat(second.resultNow().getHasCome()).isTrue();
  }

  @Test
  void aGrantEndsOnlyItsOwnWait() {
    join(C, "v");
    assertThat(isGranted(A, LOCK)).isTrue();
    var _ = queue(B);
    CompletableFuture<LockTurn> second = queue(C);
    decide(A, UNLOCK);

    assertThat(isGranted(B, WAIT)).isTrue();

    assertThat(second).isNotDone();
    assertThat(locks.awaitTurn(request(B, WAIT)).resultNow().getHasCome()).isFalse();
    decide(B, UNLOCK);
    assertThat(second.resultNow().getHasCome()).isTrue();
  }

  @Test
  void aRequestDoesNotGiveWayToAWaiterThatIsBlocked() {
    join(C, "v");
    assertThat(isGranted(A, "update { inode: 2 ranges { end: 4 is_exclusive: true } }")).isTrue();
    CompletableFuture<LockTurn> blocked = queue(B);

    assertThat(isGranted(C, waitFor(5))).isTrue();

    assertThat(blocked).isNotDone();
  }

  @Test
  void aMountWithoutAPlaceIsToldSoAtOnce() {
    LocksRequest request = request(A, WAIT);
    LocksRequest ofUnknownSession = request.toBuilder().setSessionId(C).build();

    assertThat(locks.awaitTurn(request).resultNow().getHasCome()).isFalse();
    assertThat(locks.awaitTurn(ofUnknownSession).resultNow().getHasCome()).isFalse();
  }

  @Test
  void aFileHasALimitedNumberOfWaiters() {
    assertThat(isGranted(A, "update { inode: 2 ranges { end: 999 is_exclusive: true } }")).isTrue();
    LocksRequest.Builder request = request(B, waitFor(0)).toBuilder();
    int queued = 0;

    for (int end = 0; end < 600; end++) {
      request.setSequence(++sequence).getUpdateBuilder().getAwaitedBuilder().setEnd(end);
      queued += decide(request.build()).getIsQueued() ? 1 : 0;
    }

    assertThat(queued).isEqualTo(512);
  }

  @Test
  void onlyALapsedHolderThatIsInTheWayIsToBeEnded() {
    join(C, "v");
    assertThat(isGranted(A, LOCK)).isTrue();
    assertThat(decide(request(B, LOCK)).hasRemedy()).isFalse();

    for (int second = 0; second < 6; second++) {
      millis += 1000;
      accept("renew_session { session_id: 2 lease { millis: 5000 } can_report_locks: true }");
      accept("expire_due { limit: 100 }");
    }

    assertThat(decide(request(B, LOCK)).getRemedy().getLockHoldersList()).containsExactly(A);
  }

  @Test
  void noLockIsGrantedWhileAnotherMountBelievesItIsAlone() {
    accept("close_session { session_id: 2 }");
    acknowledge(A);
    accept("update_mount { session_id: 1 sequence: %d alone: true }".formatted(++sequence));
    join(C, "v");

    assertFails(request(C, LOCK), ErrorCode.VOLUME_IN_USE);
    assertThat(isGranted(C, UNLOCK)).isTrue();
    assertThat(isGranted(A, LOCK)).isTrue();
  }

  @Test
  void noLockIsGrantedOnAFileThatAnotherMountMayClaimOrOwns() {
    accept("create_volume { name: 'delegated' shared: true sharing: SHARING_DELEGATED }");
    join(10, "delegated");
    join(11, "delegated");
    mutate(10, "make_node { parent: 1 name: 'file' }");
    mutate(10, "offer_inodes { inodes: 2 }");

    LocksDecision whileOffered = decide(request(11, LOCK));
    assertThat(whileOffered.getResponse().getStatus()).isEqualTo(RECOVERING);
    assertThat(whileOffered.getRemedy().getRecallList()).containsExactly(2L);
    mutate(10, "claim_inodes {}");
    assertFails(request(11, LOCK), DelegationRules.delegated(2).code());
    assertThat(isGranted(10, LOCK)).isTrue();
  }

  /** Changes the volume of the sessions 10 and 11, which both then acknowledge the change. */
  private void mutate(long session, String operation) {
    accept("mutate_volume { session_id: %d operations { %s } }".formatted(session, operation));
    acknowledge(10);
    acknowledge(11);
  }

  private void acknowledge(long session) {
    long position;
    try (ReadView view = store.view()) {
      long volume = VolumeQueries.requireSession(view, session).getVolumeId();
      position = ChangeFeeds.mounts(view, volume).getPosition();
    }
    accept(
        "update_mount { session_id: %d sequence: %d acknowledged: %d }"
            .formatted(session, ++sequence, position));
  }

  private static String waitFor(int offset) {
    String range = "{ start: %d end: %d is_exclusive: true }".formatted(offset, offset);
    return "update { inode: 2 waits: true ranges %s awaited %s }".formatted(range, range);
  }

  private void fill(long session, String fields) {
    LocksRequest.Builder request = request(session, manyRanges(0, fields)).toBuilder();
    do {
      request.setSequence(++sequence).getUpdateBuilder().setInode(100 + sequence);
    } while (decide(request.build()).getResponse().getStatus() == DECIDED);
    assertThat(decide(request.setSequence(++sequence).build()).getResponse().getStatus())
        .isEqualTo(FULL);
  }

  private static String manyRanges(long inode, String fields) {
    return "update { inode: %d %s %s }"
        .formatted(inode, fields, " ranges {}".repeat(LockRanges.MAX_RANGES));
  }

  private CompletableFuture<LockTurn> queue(long session) {
    LocksRequest request = request(session, WAIT);
    assertThat(decide(request).getIsQueued()).isTrue();
    return locks.awaitTurn(request);
  }

  private void assertFails(LocksRequest request, ErrorCode code) {
    assertThatThrownBy(() -> decide(request))
        .cause()
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  private void elect() {
    term++;
    accept("take_leadership {}");
  }

  private void join(long session, String volume) {
    open(session, volume);
    report(session, "");
  }

  private void open(long session, String volume) {
    accept(
        "open_session { volume: '%s' session_id: %d ttl_millis: 15000 lease { millis: 5000 } can_share: true can_delegate: true can_report_locks: true }"
            .formatted(volume, session));
  }

  private void report(long session, String files) {
    String report = "report { %s first_sequence: %d }".formatted(files, sequence + 1);
    assertThat(decide(session, report).getStatus()).isEqualTo(DECIDED);
  }

  private boolean isGranted(long session, String fields) {
    LocksResponse response = decide(session, fields);
    assertThat(response.getStatus()).isEqualTo(DECIDED);
    return !response.getResult().hasConflict();
  }

  private LocksResponse decide(long session, String fields) {
    return decide(request(session, fields)).getResponse();
  }

  private LocksDecision decide(LocksRequest request) {
    return locks.decide(request).join();
  }

  private LocksRequest request(long id, String fields) {
    try (ReadView view = store.view()) {
      SessionRecord session = VolumeQueries.requireSession(view, id);
      return parse(fields, LocksRequest.class).toBuilder()
          .setSessionId(id)
          .setSequence(++sequence)
          .setEpoch(LockEpochs.of(ChangeFeeds.mounts(view, session.getVolumeId()), term))
          .build();
    }
  }

  private static <M extends Message> M parse(String text, Class<M> type) {
    try {
      return TextFormat.parse(text, type);
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  private void accept(String command) {
    accept(parse(command, Command.class));
  }

  private void accept(Command command) {
    assertThat(propose(command).join().outcome().getRefusal().getMessage()).isEmpty();
  }

  @Override
  public CompletableFuture<Committed> propose(Command command) {
    LogPosition next = new LogPosition(term, appliedIndex() + 1);
    Outcome outcome = machine.apply(next, millis, List.of(command)).outcomes().getFirst();
    return completedFuture(new Committed(next.index(), outcome));
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    return confirmation.get();
  }

  @Override
  public CompletableFuture<Long> confirmLeadership() {
    return confirmation.get();
  }

  @Override
  public Leadership leadership() {
    return new Leadership(term, null, isLeading);
  }

  @Override
  public long committedIndex() {
    return appliedIndex();
  }

  @Override
  public long appliedIndex() {
    return store.applied().index();
  }
}
