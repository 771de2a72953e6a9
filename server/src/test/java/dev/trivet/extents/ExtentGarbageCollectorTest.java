package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.errors.TrivetException;
import dev.trivet.extents.placement.Placement;
import dev.trivet.failing.BadInode;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerChannels;
import dev.trivet.peer.PeerTrust;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.DropGarbage;
import dev.trivet.proto.log.MoveSlices;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SliceMove;
import dev.trivet.state.StateMachine;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ExtentGarbageCollectorTest {
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();
  private static final Member SELF =
      new Member("n0", "0000000000000001", "h:1", "h:2", "h:3", Member.Role.VOTER);
  private static final byte[] PAYLOAD = {1, 2, 3};

  @TempDir Path folder;
  private final Random random = new Random(5);

  /** Log time of the beginning; files get this machine's time. */
  private final long began = System.currentTimeMillis();

  private Instant clock = Instant.ofEpochMilli(began);
  private long freeBytes = 1L << 40;
  private Store store;
  private LocalExtents local;
  private HandStampedLog log;
  private ExtentGarbageCollector sweeper;

  @BeforeEach
  void open() throws IOException {
    store = Store.open(folder.resolve("store"), StoreOptions.DEFAULT);
    local =
        LocalExtents.open(
            folder.resolve("extents"),
            new DiskSpace(() -> new DiskSpace.Usage(1L << 40, freeBytes, 0)));
    log = new HandStampedLog(new StateMachine(store, local), SELF);
    sweeper = new ExtentGarbageCollector(local, store, log, () -> clock);
    propose(began, Commands.createBucket());
  }

  @AfterEach
  void close() {
    sweeper.close();
    store.close();
  }

  @Test
  void garbageGoesAfterOneShortRoundOnlyWhenSpaceIsLow() throws Exception {
    ExtentId first = staged(began);
    ExtentId second = staged(began);
    propose(began, Commands.commit(extent(first), began));
    propose(began, Commands.commit(extent(second), began));
    propose(began + 1, Commands.delete(first));
    tick(ExtentGarbageCollector.VOLUME_GRACE_TICKS + 1);
    assertThat(local.isHere(first)).isTrue();

    freeBytes = 1 << 30;
    propose(began + 2, Commands.delete(second));
    tick(ExtentGarbageCollector.LOW_SPACE_GRACE_TICKS);
    assertThat(local.isHere(first)).isFalse();
    assertThat(local.isHere(second)).isTrue();

    try (ExtentStorage.Hold _ = local.hold(List.of(second))) {
      tick(1);
      assertThat(local.isHere(second)).isTrue();
      propose(began + 3, Commands.delete(second));
      tick(ExtentGarbageCollector.LOW_SPACE_GRACE_TICKS + 1);
    }
    sweeper.sweepGarbage();
    tick(1);
    assertThat(local.isHere(second)).isFalse();
  }

  @Test
  void anOrphanThatAnUnclosedJournalMayNameSurvivesAnOutage() throws Exception {
    ExtentId tooOld = staged(began - 61 * MINUTE);
    ExtentId named = staged(began - 45 * MINUTE);
    propose(began, FeatureLevel.raiseTo(FeatureLevel.HIGHEST));
    Command.Builder command = Command.newBuilder();
    command.getCreateVolumeBuilder().setName("v");
    propose(began, command.build());
    command.clear().getOpenSessionBuilder().setVolume("v").setSessionId(1).setTtlMillis(MINUTE);
    propose(began, command.build());
    command.clear().getMutateVolumeBuilder().setSessionId(1).getCheckpointBuilder().setOpen(true);
    command.getMutateVolumeBuilder().getVotersBuilder().addIds(1);
    propose(began, command.build());

    passTime(120 * MINUTE);
    sweeper.sweepOrphans();

    assertThat(local.isHere(tooOld)).isFalse();
    assertThat(local.isHere(named)).isTrue();
  }

  @Test
  void garbageFromAfterABackupBeganStaysUntilItEnds() {
    ExtentId earlier = staged(began);
    ExtentId later = staged(began);
    propose(began, FeatureLevel.raiseTo(FeatureLevel.HIGHEST));
    propose(began, Commands.commit(extent(earlier), began));
    propose(began, Commands.commit(extent(later), began));
    propose(began, Commands.delete(earlier));
    RunUpdate.Builder run = RunUpdate.newBuilder().setRun(1).setStep(RunUpdate.Step.RENEW);
    propose(began + 1, Command.newBuilder().setBackupRun(run).build());
    propose(began + 1, Commands.delete(later));
    long end = began + 120 * MINUTE;
    propose(end, Command.newBuilder().setBackupRun(run).build());

    sweeper.sweepGarbage();
    DropGarbage.Builder drop = DropGarbage.newBuilder().setBeforeMillis(end).setLimit(10);
    propose(end, Command.newBuilder().setDropGarbage(drop).build());
    assertThat(local.isHere(earlier)).isFalse();
    assertThat(local.isHere(later)).isTrue();

    propose(end, Command.newBuilder().setBackupRun(run.setStep(RunUpdate.Step.END)).build());
    sweeper.sweepGarbage();
    assertThat(local.isHere(later)).isFalse();
  }

  @Test
  void inAnIdleClusterAVolumesGarbageGoesEarlyAndABlobsAfterTenMinutes() {
    ExtentId ofBlob = staged(began);
    ExtentId ofVolume = staged(began);
    propose(began, FeatureLevel.raiseTo(FeatureLevel.HIGHEST));
    propose(began, Commands.commit(extent(ofBlob), began));
    propose(began, Commands.delete(ofBlob));
    // The extent becomes garbage at once, because the slice to move does not exist.
    MoveSlices.Builder move =
        MoveSlices.newBuilder()
            .setVolumeId(1)
            .setExtentId(ofVolume.toByteString())
            .setUploadBeganMillis(began)
            .addMoves(SliceMove.newBuilder().setLength(PAYLOAD.length));
    propose(began, Command.newBuilder().setMoveSlices(move).build());

    tick(ExtentGarbageCollector.VOLUME_GRACE_TICKS);
    assertThat(local.isHere(ofVolume)).isTrue();
    tick(1);
    assertThat(local.isHere(ofVolume)).isFalse();

    sweeper.sweepGarbage();
    assertThat(local.isHere(ofBlob)).isTrue();
    tick(120);
    sweeper.sweepGarbage();
    assertThat(local.isHere(ofBlob)).isFalse();
  }

  @Test
  void anOldFileThatNothingRefersToIsUnlinkedAndAReferencedOneStays() throws Exception {
    ExtentId orphan = staged(began);
    ExtentId referenced = staged(began);
    propose(began, Commands.commit(extent(referenced), began));
    passTime(61 * MINUTE);

    sweeper.sweepOrphans();

    assertThat(local.isHere(orphan)).isFalse();
    assertThat(local.isHere(referenced)).isTrue();
    assertThat(sweeper.unlinkedCount()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, ExtentFormat.HEADER_BYTES})
  void aDamagedFileThatTheStateDoesNotKnowStaysUntilNoCommandMayNameIt(int flipped)
      throws Exception {
    ExtentId id = staged(began);
    String name = id.toString();
    Path part = folder.resolve("extents").resolve(name.substring(0, 2));
    Bytes.flip(part.resolve(name + ".extent"), flipped);
    assertThatThrownBy(() -> Bytes.read(local, id, 0, PAYLOAD.length))
        .isInstanceOf(TrivetException.class);

    try (PeerChannels alone =
        new PeerChannels(PeerTrust.NONE, ExtentNode.CLUSTER, SELF, List.of())) {
      new MissingRows(local, new Placement(store, alone, local.space()::room)).noteDamaged();
    }
    sweeper.sweepOrphans();
    assertThat(local.damaged()).containsExactly(id);

    passTime(61 * MINUTE);
    sweeper.sweepOrphans();
    assertThat(local.damaged()).isEmpty();
    assertThat(part).isEmptyDirectory();
  }

  @Test
  void aYoungFileStaysWhicheverClockSaysSo() throws Exception {
    ExtentId young = staged(began);
    ExtentId youngInLog = staged(began + 30 * MINUTE);

    passTime(59 * MINUTE);
    sweeper.sweepOrphans();
    assertThat(local.isHere(young)).as("59 minutes by both").isTrue();

    clock = clock.plus(Duration.ofDays(30));
    sweeper.sweepOrphans();
    assertThat(local.isHere(young)).as("59 minutes by the log").isTrue();

    clock = Instant.ofEpochMilli(began);
    propose(began + 75 * MINUTE, Commands.delete(young));
    sweeper.sweepOrphans();
    assertThat(local.isHere(young)).as("just written by this machine's clock").isTrue();

    passTime(75 * MINUTE);
    sweeper.sweepOrphans();
    assertThat(local.isHere(young)).isFalse();
    assertThat(local.isHere(youngInLog)).as("45 minutes by the log").isTrue();
  }

  @Test
  void aNodeThatIsBehindTheLogUnlinksNothingThatTheLogNames() throws Exception {
    ExtentId id = staged(began);
    log.setTime(began + 10 * MINUTE);
    // The name is committed, but this node does not know it yet; its own state has gone on to a
    // time at which no command may name the file any more.
    log.setTime(began + 61 * MINUTE);
    propose(began + 61 * MINUTE, Commands.delete(id));
    log.commitUnapplied(Commands.commit(extent(id), began + 61 * MINUTE));
    clock = Instant.ofEpochMilli(began + 61 * MINUTE);

    sweeper.sweepOrphans();

    assertThat(local.isHere(id)).isTrue();
  }

  @Test
  void garbageIsUnlinkedTenMinutesOfLogTimeAfterTheLastReferenceWent() {
    ExtentId id = staged(began);
    ExtentId kept = staged(began);
    propose(began, Commands.commit(extent(id), began));
    propose(began, Commands.commit(extent(kept), began));
    propose(began + MINUTE, Commands.delete(id));

    propose(began + 11 * MINUTE, Commands.delete(staged(began)));
    sweeper.sweepGarbage();
    assertThat(local.isHere(id)).isTrue();

    propose(began + 11 * MINUTE + 1, Commands.delete(staged(began)));
    sweeper.sweepGarbage();
    assertThat(local.isHere(id)).isFalse();
    assertThat(local.isHere(kept)).isTrue();
  }

  @Test
  void whatIsHeldStaysUntilTheLastReaderHasDone() throws Exception {
    ExtentId id = staged(began);
    ExtentId orphan = staged(began);
    propose(began, Commands.commit(extent(id), began));
    ExtentStorage.Hold first = local.hold(List.of(id, orphan));
    ExtentStorage.Hold second = local.hold(List.of(id, orphan));
    propose(began, Commands.delete(id));
    passTime(61 * MINUTE);

    first.close();
    sweeper.sweepGarbage();
    sweeper.sweepOrphans();
    assertThat(local.isHere(id)).isTrue();
    assertThat(local.isHere(orphan)).isTrue();

    second.close();
    sweeper.sweepGarbage();
    sweeper.sweepOrphans();
    assertThat(local.ids(null, 1)).isEmpty();
  }

  @Test
  void anOrphanOfUnknownAgeStaysAndTheOthersAreDeleted() throws Exception {
    ExtentId lost = staged(began);
    ExtentId orphan = staged(began);
    passTime(61 * MINUTE);
    LocalExtents half = withBadInodeOf(lost);

    try (ExtentGarbageCollector other = new ExtentGarbageCollector(half, store, log, () -> clock)) {
      other.sweepOrphans();
    }

    assertThat(half.isHere(lost)).isTrue();
    assertThat(half.isHere(orphan)).isFalse();
  }

  @Test
  void garbageThatCannotBeUnlinkedKeepsNoOther() throws Exception {
    ExtentId lost = staged(began);
    ExtentId garbage = staged(began);
    propose(began, Commands.commit(extent(lost), began));
    propose(began, Commands.commit(extent(garbage), began));
    propose(began, Commands.delete(lost));
    propose(began + 1, Commands.delete(garbage));
    passTime(11 * MINUTE);
    LocalExtents half = withBadInodeOf(lost);

    try (ExtentGarbageCollector other = new ExtentGarbageCollector(half, store, log, () -> clock)) {
      other.sweepGarbage();

      assertThat(other.unlinkedCount()).isEqualTo(1);
    }
    assertThat(half.isHere(garbage)).isFalse();
    assertThat(half.isHere(lost)).as("to be tried again").isTrue();
  }

  private LocalExtents withBadInodeOf(ExtentId id) throws IOException {
    return LocalExtents.open(BadInode.in(folder.resolve("extents"), id + ".extent"));
  }

  private void tick(int times) {
    for (int i = 0; i < times; i++) {
      sweeper.tick();
    }
  }

  private ExtentId staged(long beganMillis) {
    ExtentId id = Bytes.id(random);
    Bytes.store(local, id, PAYLOAD, beganMillis);
    return id;
  }

  private static Extent extent(ExtentId id) {
    return Extent.newBuilder()
        .setId(id.toByteString())
        .setSizeBytes(PAYLOAD.length)
        .setCrc64(Bytes.crc64(PAYLOAD))
        .build();
  }

  /** Both clocks reach a time so long after the beginning. */
  private void passTime(long millis) {
    clock = Instant.ofEpochMilli(began + millis + 1000);
    propose(began + millis, Commands.delete(new ExtentId(0, 0)));
  }

  private Outcome propose(long timeMillis, Command command) {
    log.setTime(timeMillis);
    return log.propose(command).join().outcome();
  }
}
