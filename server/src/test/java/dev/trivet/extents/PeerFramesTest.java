package dev.trivet.extents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.port.grpc.PortCredentials;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.PeerServer;
import dev.trivet.peer.PeerTrust;
import dev.trivet.peer.frames.PeerConnections;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsContexts;
import dev.trivet.peer.tls.TlsFiles;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentHeader;
import dev.trivet.state.entry.ExtentId;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Frames between nodes that share a secret. */
@Tag("system")
final class PeerFramesTest {
  private static final ClusterSecret SECRET = ClusterSecret.of("the secret of this cluster");
  private static final byte[] PAYLOAD = Bytes.random(new Random(1), (3 << 20) + 17);
  private static final ExtentId ID = new ExtentId(1, 2);
  private static final byte[] BEGIN =
      ExtentHeader.newBuilder().setId(ID.toByteString()).build().toByteArray();
  private static final byte[] END =
      ExtentEnd.newBuilder().setSizeBytes(BadUpload.SIZE).build().toByteArray();

  @TempDir private static Path directory;
  private static ThreeNodes nodes;

  private static ExtentNode sender;
  private static ExtentNode receiver;

  @BeforeAll
  static void start() throws IOException {
    nodes = new ThreeNodes(directory, 0, PeerTrust.of(SECRET));
    sender = nodes.node(0);
    receiver = nodes.node(1);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @AfterEach
  void noBufferIsLost() {
    await().until(() -> sender.extents.buffers().available() == QuorumExtents.MAX_BUFFERS);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 50_000, (2 << 20) + 17})
  void aRepairCopiesAnEntireExtentInFrames(int size) {
    ExtentId id = new ExtentId(7, size);
    byte[] payload = Arrays.copyOf(PAYLOAD, size);
    Bytes.store(receiver.local, id, payload);
    List<Integer> pieces = new ArrayList<>();

    // The state may record only a prefix.
    new ExtentCopier(sender.local, sender.placement, _ -> {}, pieces::add).copy(id, size / 2, 1);

    assertThat(Arrays.mismatch(Bytes.read(sender.local, id, 0, size), payload)).isEqualTo(-1);
    assertThat(pieces)
        .as("gRPC would send 256 KiB at a time")
        .hasSize(size / ExtentFrames.MAX_DATA_BYTES + 1);
  }

  @Test
  void aRestartedNodeGetsTheNextUpload() throws IOException {
    assertUploadReachesAll(nodes);

    nodes.stop(2);
    nodes.startAll();

    assertUploadReachesAll(nodes);
  }

  @Test
  void anUploadDoesNotWaitForTheBuffersOfSlowSenders() {
    List<ExtentStorage.Upload> slow =
        Stream.generate(sender.extents::begin).limit(QuorumExtents.MAX_BUFFERS).toList();
    try {
      slow.forEach(upload -> upload.write(ByteBuffer.allocate(1)));
      assertThat(sender.extents.buffers().available()).isZero();

      assertUploadReachesAll(nodes);
    } finally {
      slow.forEach(ExtentStorage.Upload::close);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aBadFrameStoresNothing(BadUpload bad) throws IOException {
    try (RawFrames connection = begin()) {
      bad.assertRejected(connection, END);

      assertNothingIsStored();
    }
  }

  @Test
  void anUploadThatEndsEarlyStoresNothing() throws IOException {
    try (RawFrames connection = begin()) {
      assertThat(connection.call(ExtentFrames.DATA, RawFrames.data(0, 10))).isNull();

      assertThat(connection.call(ExtentFrames.END, END)).isEqualTo(ErrorCode.BAD_DIGEST);
      assertNothingIsStored();
    }
  }

  @Test
  void aCallerWithAWrongSecretClusterOrReceiverStoresNothing() throws IOException {
    String otherSecret = ClusterSecret.of("the secret of another cluster").token();

    assertRejected("", ErrorCode.WRONG_CLUSTER);
    assertRejected(hello().replace(SECRET.token(), ""), ErrorCode.WRONG_CLUSTER);
    assertRejected(hello().replace(SECRET.token(), otherSecret), ErrorCode.WRONG_CLUSTER);
    assertRejected(
        hello().replace(ExtentNode.CLUSTER, "00000000000000c2"), ErrorCode.WRONG_CLUSTER);
    assertRejected(
        hello().replace(receiver.channels.self().incarnation(), "00000000000000ff"),
        ErrorCode.NOT_A_MEMBER);
    try (RawFrames connection = connect()) {
      assertThat(connection.call(ExtentFrames.BEGIN, BEGIN))
          .isEqualTo(ErrorCode.UNREADABLE_REQUEST);
    }
    assertNothingIsStored();
  }

  @Test
  void withTlsBothSidesNeedACertificateOfTheCluster(@TempDir Path home) throws Exception {
    TestCertificates own = new TestCertificates(home, "ca").sign("node");
    TestCertificates other = new TestCertificates(home, "other-ca").sign("other");
    try (ThreeNodes secure =
        new ThreeNodes(home, 0, new PeerTrust(SECRET, read(own, "node", own)))) {
      String address = secure.node(1).channels.self().peerAddress();

      assertUploadReachesAll(secure);

      assertThat(secure.node(1).service.framedBytes()).isEqualTo(PAYLOAD.length);
      assertUnreachable(address, null);
      assertUnreachable(address, read(other, "other", own));
      assertUnreachable(address, read(own, "node", other));
      assertThat(RawFrames.extentFiles(secure.node(1).folder("extents"))).hasSize(1);
    }
  }

  @Test
  void aCertificateMustNameTheHostThatIsCalled(@TempDir Path home) throws Exception {
    TestCertificates own = new TestCertificates(home, "ca").sign("node");
    Certificates certificates = read(own, "node", own);
    try (PeerServer unnamed =
        PeerServer.start(
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.2"), 0),
            new PeerTrust(SECRET, certificates),
            ExtentNode.CLUSTER,
            receiver.channels.self(),
            List.of(),
            List.of(),
            new PeerServer.Framed(receiver.service::newConnection, PortCredentials::ofPeerPort))) {
      assertUnreachable("127.0.0.2:" + unnamed.port(), certificates);
    }
  }

  private static Certificates read(TestCertificates signer, String name, TestCertificates trusted) {
    return Certificates.read(
        new TlsFiles(signer.certificate(name), signer.key(name), trusted.authority()),
        InstantSource.system());
  }

  private void assertUnreachable(String address, @Nullable Certificates certificates) {
    try (PeerConnections pool =
        new PeerConnections(
            address,
            certificates == null ? null : TlsContexts.ofPeerChannel(certificates),
            hello())) {
      assertThatThrownBy(() ->
              pool.begin(
                      ExtentFrames.BEGIN,
                      ByteBuffer.wrap(BEGIN),
                      Duration.ofSeconds(30),
                      new PeerConnections.Cancellation())
                  .close())
          .isInstanceOfSatisfying(
              TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNREACHABLE));
    }
  }

  private static ExtentId assertUploadReachesAll(ThreeNodes cluster) {
    try (ExtentStorage.Upload upload = cluster.node(0).extents.begin()) {
      upload.write(ByteBuffer.wrap(PAYLOAD));
      ExtentId id = ExtentId.of(upload.finish().getId());
      await().until(() -> cluster.copies(id) == 3);
      cluster.running().forEach(node -> assertHasPayload(node, id));
      return id;
    }
  }

  private static void assertHasPayload(ExtentNode node, ExtentId id) {
    assertThat(Arrays.mismatch(Bytes.read(node.local, id, 0, PAYLOAD.length), PAYLOAD))
        .isEqualTo(-1);
  }

  private void assertRejected(String hello, ErrorCode code) throws IOException {
    try (RawFrames connection = connect()) {
      assertThat(connection.hello(hello)).isEqualTo(code);
      assertThat(connection.call(ExtentFrames.BEGIN, BEGIN)).isEqualTo(ErrorCode.UNREACHABLE);
    }
  }

  private void assertNothingIsStored() {
    assertThat(receiver.local.isArriving(ID)).isFalse();
    assertThat(receiver.file(ID)).doesNotExist();
    assertThat(Path.of(receiver.file(ID) + ExtentDirectory.PART)).doesNotExist();
  }

  private RawFrames begin() throws IOException {
    RawFrames connection = connect();
    assertThat(connection.hello(hello())).isNull();
    assertThat(connection.call(ExtentFrames.BEGIN, BEGIN)).isNull();
    return connection;
  }

  private RawFrames connect() throws IOException {
    return new RawFrames(receiver.channels.self().peerAddress());
  }

  private String hello() {
    return String.join(
        " ",
        ExtentNode.CLUSTER,
        sender.channels.self().incarnation(),
        receiver.channels.self().incarnation(),
        SECRET.token());
  }
}
