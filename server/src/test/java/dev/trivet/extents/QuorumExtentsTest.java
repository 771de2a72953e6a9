package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerServer;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Directories;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class QuorumExtentsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int MIB = 1 << 20;

  @TempDir static Path folder;
  private static ThreeNodes nodes;

  @BeforeAll
  static void startThree() throws IOException {
    nodes = new ThreeNodes(folder);
  }

  @AfterAll
  static void stopAll() {
    nodes.close();
  }

  @BeforeEach
  void startThoseThatWereStopped() throws IOException {
    nodes.startAll();
  }

  @Test
  void whatIsUploadedAnywhereIsReadEverywhere() {
    long seed = 20_261_124;
    Random random = new Random(seed);
    int[] sizes = {0, 1, 65_535, 65_536, 65_537, 262_144, 262_145, 3 * MIB + 17};

    for (int i = 0; i < 20; i++) {
      int size = i < sizes.length ? sizes[i] : random.nextInt(2 * MIB);
      byte[] payload = Bytes.random(random, size);
      Extent extent = upload(nodes.node(random.nextInt(3)), payload, random);
      ExtentId id = ExtentId.of(extent.getId());

      assertThat(extent.getSizeBytes()).isEqualTo(size);
      assertThat(extent.getCrc64()).isEqualTo(Bytes.crc64(payload));
      for (ExtentNode node : nodes.running()) {
        for (int n = 0; n < 4; n++) {
          int offset = random.nextInt(size + 1);
          int length = random.nextInt(size - offset + 1);
          assertThat(read(node, id, offset, length))
              .as("seed %d, upload %d: %d bytes at %d of %d", seed, i, length, offset, size)
              .isEqualTo(Arrays.copyOfRange(payload, offset, offset + length));
        }
      }
    }
  }

  @Test
  void anUploadReachesAllNodesThatAreUp() {
    byte[] payload = Bytes.random(new Random(1), 2 * MIB);

    ExtentId id = upload(nodes.node(0), payload);

    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    for (ExtentNode node : nodes.running()) {
      assertThat(Bytes.read(node.local, id, 0, payload.length)).isEqualTo(payload);
    }
  }

  @Test
  void withOneNodeDownAnUploadIsOnTwoDisksWhenItIsFinished() {
    byte[] payload = Bytes.random(new Random(2), 2 * MIB);
    nodes.stop(2);

    ExtentId id = upload(nodes.node(0), payload);

    assertThat(nodes.copies(id)).isEqualTo(2);
  }

  @Test
  void aLearnersOwnCopyDoesNotCountTowardsTheQuorum() {
    ExtentNode learner = nodes.node(0);
    Member self = learner.channels.self();
    List<Member> voters = learner.channels.others();
    Member asLearner =
        new Member(
            self.name(),
            self.incarnation(),
            self.raftAddress(),
            self.peerAddress(),
            self.clientAddress(),
            Member.Role.LEARNER);
    byte[] payload = Bytes.random(new Random(14), MIB);
    learner.channels.update(Stream.concat(voters.stream(), Stream.of(asLearner)).toList());
    try {
      ExtentId id = upload(learner, payload);
      assertThat(nodes.node(1).local.isHere(id)).isTrue();
      assertThat(nodes.node(2).local.isHere(id)).isTrue();

      nodes.stop(2);

      assertFails(ErrorCode.NO_QUORUM_FOR_DATA, () -> upload(learner, payload));
    } finally {
      learner.channels.update(Stream.concat(voters.stream(), Stream.of(self)).toList());
    }
  }

  @Test
  void aFinishedUploadIsOnAMajorityOfDisksAtThatMoment() {
    Random random = new Random(3);

    for (int i = 0; i < 12; i++) {
      ExtentId id = upload(nodes.node(i % 3), Bytes.random(random, 100_000));
      assertThat(nodes.copies(id)).isGreaterThanOrEqualTo(2);
    }
  }

  @Test
  void withTwoNodesDownAnUploadIsRejected() {
    nodes.stop(1);
    nodes.stop(2);

    assertFails(ErrorCode.NO_QUORUM_FOR_DATA, () -> upload(nodes.node(0), new byte[10]));
    assertFails(ErrorCode.NO_QUORUM_FOR_DATA, () -> upload(nodes.node(0), new byte[20 * MIB]));
  }

  @Test
  void aNodeThatDiesInTheMiddleOfAnUploadIsDoneWithout() {
    byte[] payload = Bytes.random(new Random(4), 8 * MIB);
    ExtentId id;
    try (ExtentStorage.Upload upload = nodes.node(0).extents.begin()) {
      upload.write(ByteBuffer.wrap(payload, 0, MIB));
      nodes.stop(1);
      upload.write(ByteBuffer.wrap(payload, MIB, payload.length - MIB));
      id = ExtentId.of(upload.finish().getId());
    }

    assertThat(nodes.copies(id)).isEqualTo(2);
    assertThat(read(nodes.node(2), id, 0, payload.length)).isEqualTo(payload);
  }

  @Test
  void anUploadSucceedsWhenTheOwnDiskFailsAndBothOthersHoldIt() throws IOException {
    nodes.stop(0);
    Path extents = nodes.folder(0).resolve("extents");
    Directories.deleteTree(extents);
    nodes.start(0);
    ExtentNode broken = nodes.node(0);
    Directories.deleteTree(extents);
    byte[] payload = Bytes.random(new Random(5), 3 * MIB);

    ExtentId id = upload(broken, payload);

    assertThat(broken.local.isHere(id)).isFalse();
    assertThat(nodes.copies(id)).isEqualTo(2);
    assertThat(read(broken, id, 0, payload.length)).isEqualTo(payload);
    nodes.stop(0);
  }

  @Test
  @Timeout(60)
  void aNodeWhoseDiskHangsIsDroppedBecauseTheOthersAreAhead() throws IOException {
    HungDisk hung = new HungDisk();
    byte[] payload = Bytes.random(new Random(7), 20 * MIB);
    QuorumExtents patient = extents(nodes.node(0), Duration.ofHours(1));
    nodes.stop(2);
    ExtentId id;
    try (PeerServer _ = nodes.serve(2, hung, hung.framed())) {
      nodes.node(0).awaitOthers();
      try (ExtentStorage.Upload upload = patient.begin()) {
        upload.write(ByteBuffer.wrap(payload));
        id = ExtentId.of(upload.finish().getId());
        await().until(() -> patient.buffers().available() == QuorumExtents.MAX_BUFFERS);
      } finally {
        hung.recover();
      }
    }

    assertThat(nodes.copies(id)).isEqualTo(2);
    assertThat(patient.leftOutCount()).isEqualTo(1);
    assertThat(read(nodes.node(1), id, 0, 1000)).isEqualTo(Arrays.copyOf(payload, 1000));
  }

  @Test
  void whenAMajorityHangsAnUploadFailsInsteadOfWaitingForEver() throws IOException {
    QuorumExtents impatient = extents(nodes.node(0), Duration.ofMillis(500));
    nodes.stop(1);
    nodes.stop(2);

    try (ServerSocket _ = deaf(1);
        ServerSocket _ = deaf(2);
        ExtentStorage.Upload upload = impatient.begin()) {
      assertFails(ErrorCode.NO_QUORUM_FOR_DATA, () -> upload.write(ByteBuffer.allocate(20 * MIB)));
    }
  }

  @Test
  void anUploadThatIsGivenUpLeavesNothing() throws IOException {
    List<String> before = filesOf(folder);

    try (ExtentStorage.Upload upload = nodes.node(0).extents.begin()) {
      upload.write(ByteBuffer.wrap(new byte[5 * MIB]));
      assertThat(filesOf(folder)).hasSizeGreaterThan(before.size());
    }

    await().atMost(PATIENCE).ignoreExceptions().until(() -> filesOf(folder).equals(before));
  }

  @Test
  void aReadOfADamagedCopyContinuesOnAnotherNodeWithoutGapOrRepetition() throws IOException {
    byte[] payload = Bytes.random(new Random(6), 2 * MIB);
    ExtentId id = upload(nodes.node(0), payload);
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    Bytes.flip(nodes.node(0).file(id), MIB);

    assertThat(read(nodes.node(0), id, 1000, payload.length - 1000))
        .isEqualTo(Arrays.copyOfRange(payload, 1000, payload.length));
    assertThat(nodes.node(0).local.isHere(id)).isFalse();
  }

  @Test
  void anExtentIsReadThroughEachNodeThoughAllCopiesAreDamaged() throws IOException {
    byte[] payload = Bytes.random(new Random(9), 700_000);
    ExtentId id = upload(nodes.node(0), payload);
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    nodes.node(2).local.delete(id);
    Bytes.flipBlock(nodes.node(0).file(id), 2);
    Bytes.flipBlock(nodes.node(1).file(id), 1);

    for (ExtentNode node : nodes.running()) {
      assertThat(read(node, id, 0, payload.length)).isEqualTo(payload);
    }
    assertThat(nodes.copies(id)).isZero();
  }

  @Test
  void aNodeLearnsOfAnotherOnesDamagedCopy() throws IOException {
    byte[] payload = Bytes.random(new Random(9), 100_000);
    ExtentId id = upload(nodes.node(0), payload);
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    // In the header, which costs no byte of the payload.
    Bytes.flip(nodes.node(0).file(id), 3);
    nodes.node(1).local.delete(id);
    nodes.node(2).local.delete(id);

    assertThat(read(nodes.node(0), id, 0, payload.length)).isEqualTo(payload);

    await().until(() -> nodes.node(1).extents.damaged().contains(id));
  }

  @Test
  void theFullestRoomIsThatOfTheFullestMemberThatResponds() {
    ExtentNode asking = nodes.node(0);
    nodes.node(2).freeBytes.set(200 * MIB);
    try {
      await().until(() -> asking.extents.fullestRoom().aboveSoftLimit() == 8 * MIB);
    } finally {
      nodes.stop(2);
    }

    await().until(() -> !asking.extents.fullestRoom().isNearlyFull());
  }

  /** The last bytes are there, and then the connection breaks instead of ending well. */
  @Test
  void aRangeEndsAsRequestedEvenIfTheNodeFailsRightAfterIt() throws IOException {
    Random random = new Random(8);
    byte[] payload = Bytes.random(random, MIB);
    nodes.stop(0);
    ExtentId id = ExtentId.of(upload(nodes.node(1), payload, random).getId());
    nodes.start(0);
    ServerInterceptor breaking =
        new ServerInterceptor() {
          @Override
          public <Q, A> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                  @Override
                  public void close(Status status, Metadata trailers) {
                    super.close(Status.UNAVAILABLE, trailers);
                  }
                },
                headers);
          }
        };
    List<LocalExtents> copies = new ArrayList<>();
    List<PeerServer> servers = new ArrayList<>();
    try {
      for (int i = 1; i < 3; i++) {
        nodes.stop(i);
        LocalExtents copy = LocalExtents.open(nodes.folder(i).resolve("extents"));
        copies.add(copy);
        servers.add(
            nodes.serve(i, () -> ServerInterceptors.intercept(new ExtentService(copy), breaking)));
      }

      await()
          .atMost(PATIENCE)
          .ignoreExceptions()
          .untilAsserted(() ->
              assertThat(read(nodes.node(0), id, 10, 100_000))
                  .isEqualTo(Arrays.copyOfRange(payload, 10, 100_010)));
    } finally {
      servers.forEach(PeerServer::close);
      copies.forEach(LocalExtents::close);
    }
  }

  @Test
  void aPromptUploadDoesNotWaitForThoseWhoseCallersSendNothing() {
    QuorumExtents extents = nodes.node(0).extents;
    byte[] payload = Bytes.random(new Random(10), 1000);
    List<ExtentStorage.Upload> silent =
        Stream.generate(extents::begin).limit(QuorumExtents.MAX_STREAMED).toList();

    try (ExtentStorage.Upload upload = extents.beginPrompt()) {
      upload.write(ByteBuffer.wrap(payload));
      ExtentId id = ExtentId.of(upload.finish().getId());
      assertThat(read(nodes.node(0), id, 0, payload.length)).isEqualTo(payload);
    } finally {
      silent.forEach(ExtentStorage.Upload::close);
    }
  }

  @Test
  void anUploadWithAPermitBeginsItsNextExtentBeforeTheWaitingOnes() throws InterruptedException {
    QuorumExtents extents = nodes.node(0).extents;
    List<ExtentStorage.Upload> open =
        Stream.generate(extents::begin).limit(QuorumExtents.MAX_STREAMED).toList();
    List<ExtentStorage.Upload> late = new CopyOnWriteArrayList<>();
    Thread waiting = Thread.ofPlatform().start(() -> late.add(extents.begin()));
    await().atMost(PATIENCE).until(() -> waiting.getState() != Thread.State.RUNNABLE);

    var _ = open.getFirst().finish();
    try (ExtentStorage.Upload next = open.getFirst().next()) {
      assertThat(next.finish().getSizeBytes()).isZero();
    } finally {
      open.forEach(ExtentStorage.Upload::close);
      waiting.join();
      late.forEach(ExtentStorage.Upload::close);
    }
  }

  @Test
  void aLearnerThatIsDownKeepsNothingFromTheVoters() {
    ExtentNode node = nodes.node(0);
    List<Member> members = new ArrayList<>(node.channels.others());
    members.add(node.channels.self());
    members.add(
        new Member("n3", "0000000000000004", "h:1", "127.0.0.1:1", "h:1", Member.Role.LEARNER));
    nodes.stop(2);
    try {
      node.channels.update(members);

      ExtentId id = upload(node, Bytes.random(new Random(11), 2 * MIB));

      assertThat(nodes.copies(id)).isEqualTo(2);
    } finally {
      // The next test's node does not know the learner.
      nodes.stop(0);
    }
  }

  @Test
  void anExtentWithoutAHolderIsUnavailable() {
    ExtentId id = upload(nodes.node(0), new byte[1000]);
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    nodes.running().forEach(node -> node.local.delete(id));

    assertFails(ErrorCode.EXTENT_UNAVAILABLE, () -> read(nodes.node(0), id, 0, 1000));
  }

  @Test
  void referencedDataIsLostOnlyIfEveryMemberLacksIt() {
    ExtentId id = upload(nodes.node(0), new byte[1000]);
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    nodes.commit(Extent.newBuilder().setId(id.toByteString()).setSizeBytes(1000).build(), 1);
    nodes.running().forEach(node -> node.local.delete(id));
    try {
      assertFails(ErrorCode.DATA_LOST, () -> read(nodes.node(0), id, 0, 1000));

      nodes.stop(2);

      assertFails(ErrorCode.EXTENT_UNAVAILABLE, () -> read(nodes.node(0), id, 0, 1000));
    } finally {
      nodes.delete(id, 1);
    }
  }

  @Test
  void aRangeBeyondTheExtentIsRejectedHereAndElsewhere() {
    ExtentId id = upload(nodes.node(0), new byte[1000]);
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    nodes.node(1).local.delete(id);

    assertFails(ErrorCode.INVALID_RANGE, () -> read(nodes.node(0), id, 1, 1000));
    assertFails(ErrorCode.INVALID_RANGE, () -> read(nodes.node(1), id, 1, 1000));
  }

  /** Even one that a damaged copy would have. */
  @Test
  void aFailureOfTheConsumerIsItsOwnAndHitsNoCopy() {
    ExtentNode node = nodes.node(0);
    ExtentId id = upload(node, new byte[1000]);
    await().atMost(PATIENCE).until(() -> nodes.copies(id) == 3);
    TrivetException own = ErrorCode.DATA_CORRUPT.exception();
    AtomicInteger calls = new AtomicInteger();

    assertThatThrownBy(() ->
            node.extents.read(
                id,
                0,
                1000,
                _ -> {
                  calls.incrementAndGet();
                  throw own;
                }))
        .isSameAs(own);

    assertThat(calls).hasValue(1);
    assertThat(nodes.copies(id)).isEqualTo(3);
  }

  private static ExtentId upload(ExtentNode node, byte[] payload) {
    return ExtentId.of(upload(node, payload, new Random(payload.length)).getId());
  }

  private static Extent upload(ExtentNode node, byte[] payload, Random random) {
    try (ExtentStorage.Upload upload = node.extents.begin()) {
      int at = 0;
      while (at < payload.length) {
        int step = Math.min(payload.length - at, 1 + random.nextInt(400_000));
        upload.write(ByteBuffer.wrap(payload, at, step));
        at += step;
      }
      return upload.finish();
    }
  }

  @Test
  void anIdleUploadLosesItsSlotToOneThatWaits() {
    QuorumExtents extents = extents(nodes.node(0), Duration.ofSeconds(1));
    List<ExtentStorage.Upload> idle = new ArrayList<>();
    try {
      for (int i = 0; i < QuorumExtents.MAX_PROMPT; i++) {
        idle.add(extents.beginPrompt());
      }

      await()
          .atMost(Duration.ofSeconds(30))
          .ignoreExceptions()
          .untilAsserted(() -> extents.beginPrompt().close());

      assertThatThrownBy(() -> idle.forEach(upload -> upload.write(ByteBuffer.allocate(1))))
          .isInstanceOfSatisfying(
              TrivetException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_MANY_REQUESTS));
    } finally {
      idle.forEach(ExtentStorage.Upload::close);
    }
  }

  @Test
  void anExtentIsLocatedOnOtherNodesAndUnknownOnlyIfAllRespond() throws IOException {
    ExtentId id = new ExtentId(77, 1);
    Set<ExtentId> ids = Set.of(id, new ExtentId(77, 2));
    Bytes.store(nodes.node(1).local, id, new byte[10]);
    ExtentStorage extents = nodes.node(0).extents;
    await()
        .atMost(Duration.ofSeconds(30))
        .ignoreExceptions()
        .untilAsserted(() -> assertThat(extents.sizes(ids)).isEqualTo(Map.of(id, 10L)));

    nodes.stop(2);

    assertThat(extents.sizes(Set.of(id))).isEqualTo(Map.of(id, 10L));
    assertThatThrownBy(() -> extents.sizes(ids))
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNREACHABLE));
  }

  private static QuorumExtents extents(ExtentNode node, Duration stall) {
    return new QuorumExtents(
        node.local, node.placement, () -> true, InstantSource.system(), new SecureRandom(), stall);
  }

  private static byte[] read(ExtentNode node, ExtentId id, long offset, long length) {
    Bytes.Collected collected = new Bytes.Collected();
    node.extents.read(id, offset, length, collected);
    return collected.bytes();
  }

  /** Stands in for a paused node: the kernel accepts connections, but nothing responds. */
  private static ServerSocket deaf(int node) throws IOException {
    ServerSocket socket = new ServerSocket();
    socket.setReuseAddress(true);
    socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), nodes.port(node)));
    return socket;
  }

  private static List<String> filesOf(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.map(Path::toString).filter(name -> name.contains(".extent")).sorted().toList();
    }
  }

  private static void assertFails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
