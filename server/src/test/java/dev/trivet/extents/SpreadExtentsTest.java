package dev.trivet.extents;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.moves.PartitionMoves;
import dev.trivet.peer.Member;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.layout.CreateLayout;
import dev.trivet.proto.layout.LayoutCommand;
import dev.trivet.proto.layout.UpdateMember;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.RaiseFeatureLevel;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Four nodes with a layout, in which n0, n1 and n2 hold everything at first. */
@Tag("system")
final class SpreadExtentsTest {
  private static final byte[] PAYLOAD = Bytes.random(new Random(1), 5000);
  private static final ExtentId ID = new ExtentId(0xffL << 56 | 1, 1);

  @TempDir Path folder;
  private ThreeNodes nodes;
  private final AtomicLong nanos = new AtomicLong();

  @BeforeEach
  void start() throws IOException {
    nodes = new ThreeNodes(folder, 1);
    nodes.applyEverywhere(
        1,
        Command.newBuilder()
            .setRaiseFeatureLevel(RaiseFeatureLevel.newBuilder().setLevel(FeatureLevel.LAYOUT))
            .build());
    change(
        LayoutCommand.newBuilder()
            .setCreate(
                CreateLayout.newBuilder()
                    .addMembers(member(0))
                    .addMembers(member(1))
                    .addMembers(member(2))));
    change(LayoutCommand.newBuilder().setUpdateMember(member(3)));
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  @Test
  void aNodeThatIsNoHolderUploadsAndReadsWithoutKeepingOrMissingACopy() {
    ExtentNode outsider = nodes.node(3);
    Extent extent = upload(3);
    ExtentId id = ExtentId.of(extent.getId());
    nodes.commit(extent, 1);

    assertThat(new MissingRows(outsider.local, outsider.placement).page(null, 1)).isEmpty();
    outsider.fetcher.start();
    await().until(() -> nodes.copies(id) == 3 && outsider.extents.missingCount() == 0);
    assertThat(read(3, id)).isEqualTo(PAYLOAD);
    assertThat(outsider.local.ids(null, 1)).isEmpty();
  }

  @Test
  void anUploadDuringAMoveNeedsAMajorityOfTheNextHoldersToo() {
    change(moves("n0", "n3", IntStream.range(0, Layout.PARTITIONS).toArray()));
    nodes.stop(1);
    assertThat(nodes.copies(ExtentId.of(upload(0).getId()))).isEqualTo(3);

    nodes.stop(3);

    assertThatThrownBy(() -> upload(0))
        .isInstanceOfSatisfying(
            TrivetException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_QUORUM_FOR_DATA));
  }

  @Test
  void aRunningUploadKeepsItsEpochReportedAcrossExtents() {
    QuorumExtents extents = nodes.node(0).extents;
    try (ExtentStorage.Upload first = extents.begin()) {
      change(moves("n0", "n3", 7));
      var _ = first.finish();
      try (ExtentStorage.Upload _ = first.next()) {
        assertThat(extents.oldestUploadEpoch()).isEqualTo(1);
      }
    }
    assertThat(extents.oldestUploadEpoch()).isEqualTo(2);
  }

  @Test
  void aMoveFinishesOnlyWithTheExtentsThatWereReferencedUpToItsFence() throws Exception {
    ExtentId late = new ExtentId(ID.high(), 0);
    store(ID, 0, 1, 2);
    change(moves("n0", "n3", ID.partition()));
    PartitionMoves incoming = mover(3);
    incoming.fill();
    assertThat(nodes.copies(ID)).isEqualTo(4);

    store(late, 0, 1);
    fence();
    incoming.fill();
    assertThat(partition(3, ID).isMoving()).isTrue();

    fillLater(incoming);
    assertThat(partition(3, ID).holders()).contains("n3");
    assertThat(nodes.node(3).local.isHere(late)).isTrue();
  }

  @Test
  void aMoveWaitsForAnExtentUntilEveryMemberHasDeniedIt() throws Exception {
    store(ID);
    change(moves("n0", "n3", ID.partition()));
    fence();
    ExtentNode node = nodes.node(3);
    node.fetcher.start();
    await().until(() -> node.extents.missingCount() == 0);
    nodes.stop(1);
    PartitionMoves incoming = mover(3);
    incoming.fill();
    assertThat(partition(3, ID).isMoving()).isTrue();

    nodes.startAll();
    fillLater(incoming);

    assertThat(partition(3, ID).isMoving()).isFalse();
    await().until(() -> node.fetcher.lostCount() == 1);
  }

  @Test
  void thePartitionWithTheFewestCopiesIsFilledFirst() throws Exception {
    ExtentId safer = new ExtentId(1, 1);
    store(safer, 1, 2);
    store(ID, 1, 2);
    change(LayoutCommand.newBuilder().setUpdateMember(member(4)));
    move("n0", 4, ID);
    change(moves("n1", "n3", safer.partition(), ID.partition()));
    ExtentNode node = nodes.node(3);
    Set<ExtentId> arrivals = new LinkedHashSet<>();
    LongSupplier watchingClock =
        () -> {
          arrivals.addAll(node.local.ids(null, 2));
          return 0;
        };

    new PartitionMoves(node.local, node.placement, log(node), watchingClock).fill();

    assertThat(arrivals).containsExactly(ID, safer);
    assertThat(node.placement.absentHolders()).containsExactly("n4");
  }

  @Test
  void anExtentIsNotLostWhileItsHolderMayRejoin() {
    store(ID);
    change(LayoutCommand.newBuilder().setUpdateMember(member(4)));
    move("n0", 4, ID);
    assertThatThrownBy(() -> read(1, ID)).hasMessageContaining("has not rejoined");

    change(LayoutCommand.newBuilder().setUpdateMember(member(4).setIsAway(true)));

    assertThatThrownBy(() -> read(1, ID)).hasMessageContaining("the data is lost");
  }

  @Test
  void aFormerHolderUnlinksOnlyWhatAllHoldersHave() throws Exception {
    ExtentId scarce = new ExtentId(ID.high(), 2);
    ExtentId staged = new ExtentId(ID.high(), 3);
    store(ID, 0, 1, 2, 3);
    store(scarce, 0, 1, 3);
    nodes.running().forEach(node -> Bytes.store(node.local, staged, PAYLOAD));
    move("n0", 3, ID);

    mover(0).sweep();

    assertThat(nodes.node(0).local.ids(null, 10)).containsExactly(scarce, staged);
    assertThat(read(0, ID)).isEqualTo(PAYLOAD);
  }

  @Test
  void aNodeThatLagsKeepsAPartitionThatIsComingBack() throws Exception {
    store(ID, 0, 1, 2, 3);
    move("n0", 3, ID);
    ExtentNode node = nodes.node(0);
    HandStampedLog log = log(node);
    log.commitUnapplied(Command.newBuilder().setLayout(moves("n1", "n0", ID.partition())).build());

    new PartitionMoves(node.local, node.placement, log, nanos::get).sweep();

    assertThat(node.local.isHere(ID)).isTrue();
  }

  @Test
  void aDownloadThroughANodeWithoutACopyKeepsADeletedExtent() {
    store(ID, 0);
    ExtentNode holder = nodes.node(0);
    try (ExtentGarbageCollector sweeper =
        new ExtentGarbageCollector(
            holder.local, holder.placement, log(holder), InstantSource.system())) {
      try (ExtentStorage.Hold _ = nodes.node(3).extents.hold(List.of(ID))) {
        nodes.delete(ID, 2);
        nodes.applyEverywhere(
            2 * ExtentGarbageCollector.GARBAGE_GRACE.toMillis(), Commands.createBucket());
        sweeper.sweepGarbage();
        assertThat(read(3, ID)).isEqualTo(PAYLOAD);
      }
      sweeper.sweepGarbage();
    }
    assertThat(nodes.copies(ID)).isZero();
  }

  @Test
  void aFullClusterTakesUploadsAgainOnceAPartitionHasLeftItsFullMember() {
    QuorumExtents extents = nodes.node(1).extents;
    DiskSpace.Usage usage = nodes.node(0).local.space().usage();
    nodes.node(0).freeBytes.addAndGet(-usage.aboveSoftLimit());
    await().until(() -> requireNonNull(extents.spreadRoom()).aboveSoftLimit() == 0);

    move("n0", 3, ID);

    await()
        .until(
            () -> requireNonNull(extents.spreadRoom()).aboveSoftLimit() == usage.aboveSoftLimit());
    assertThat(ExtentId.of(upload(1).getId()).partition()).isEqualTo(ID.partition());
  }

  @Test
  void aReceiverReportsThatItsNextExtentDoesNotFit() throws Exception {
    store(ID, 0, 1, 2);
    change(moves("n0", "n3", ID.partition()));
    fence();
    ExtentNode node = nodes.node(3);
    node.freeBytes.addAndGet(1 - node.local.space().usage().aboveSoftLimit());
    PartitionMoves incoming = mover(3);

    incoming.fill();
    assertThat(incoming.stallError()).isEqualTo("NO_SPACE");

    node.freeBytes.addAndGet(PAYLOAD.length);
    fillLater(incoming);
    assertThat(incoming.stallError()).isEmpty();
  }

  @Test
  void repairsLeaveAnIncomingPartitionToItsMove() {
    change(moves("n0", "n3", ID.partition()));
    store(ID, 0, 1, 2);
    ExtentNode node = nodes.node(3);
    MissingRows rows = new MissingRows(node.local, node.placement);
    assertThat(rows.page(null, 1)).containsExactly(ID);

    node.fetcher.start();

    await().until(() -> rows.page(null, 1).isEmpty());
    assertThat(node.local.isHere(ID)).isFalse();
  }

  @Test
  void aNodeFetchesNothingUntilItHasAppliedItsOwnAdmission() {
    store(ID, 1, 2);
    ExtentNode node = nodes.node(0);
    List<Member> members = new ArrayList<>(node.channels.others());
    node.channels.update(members);

    node.fetcher.start();
    await().until(node.fetcher::isReconciled);
    await()
        .during(Duration.ofSeconds(1))
        .atMost(Duration.ofSeconds(20))
        .until(() -> !node.local.isHere(ID));

    members.add(node.channels.self());
    node.channels.update(members);
    node.fetcher.onRestored();
    await().until(() -> node.local.isHere(ID));
  }

  @Test
  void aReadDoesNotWaitForAMemberThatWasReplaced() {
    store(ID);
    change(LayoutCommand.newBuilder().setUpdateMember(member(3).setIsAway(true)));
    nodes.stop(3);

    await()
        .untilAsserted(() -> {
          nodes.node(1).placement.refresh();
          assertThatThrownBy(() -> read(1, ID)).hasMessageContaining("the data is lost");
        });
  }

  private static UpdateMember.Builder member(int i) {
    return UpdateMember.newBuilder().setName("n" + i).setMemberId(i + 1L);
  }

  private static LayoutCommand.Builder moves(String from, String to, int... partitions) {
    LayoutCommand.Builder command = LayoutCommand.newBuilder();
    for (int partition : partitions) {
      command
          .getBeginMovesBuilder()
          .addMovesBuilder()
          .setPartition(partition)
          .setOutgoing(from)
          .setIncoming(to);
    }
    return command;
  }

  private void change(LayoutCommand.Builder command) {
    nodes.applyEverywhere(1, Command.newBuilder().setLayout(command).build());
    nodes.running().forEach(node -> assertThat(node.placement.layout()).isNotNull());
  }

  private void fence() {
    change(LayoutCommand.newBuilder().setFenceEpoch(Integer.MAX_VALUE));
  }

  /** Changes only the layout. */
  private void move(String from, int to, ExtentId id) {
    change(moves(from, "n" + to, id.partition()));
    fence();
    change(partition(0, id).finishMove(to + 1L).getLayout().toBuilder());
  }

  private Partition partition(int node, ExtentId id) {
    return requireNonNull(nodes.node(node).placement.layout()).partition(id.partition());
  }

  private static HandStampedLog log(ExtentNode node) {
    return new HandStampedLog(node.state, node.channels.self());
  }

  /** Only its own node applies what it proposes. */
  private PartitionMoves mover(int i) {
    ExtentNode node = nodes.node(i);
    return new PartitionMoves(node.local, node.placement, log(node), nanos::get);
  }

  private void fillLater(PartitionMoves mover) throws Exception {
    nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
    mover.fill();
  }

  private void store(ExtentId id, int... holders) {
    for (int holder : holders) {
      Bytes.store(nodes.node(holder).local, id, PAYLOAD);
    }
    nodes.commit(
        Extent.newBuilder().setId(id.toByteString()).setSizeBytes(PAYLOAD.length).build(), 1);
  }

  private Extent upload(int node) {
    try (ExtentStorage.Upload upload = nodes.node(node).extents.begin()) {
      upload.write(ByteBuffer.wrap(PAYLOAD));
      return upload.finish();
    }
  }

  private byte[] read(int node, ExtentId id) {
    Bytes.Collected collected = new Bytes.Collected();
    nodes.node(node).extents.read(id, 0, PAYLOAD.length, collected);
    return collected.bytes();
  }
}
