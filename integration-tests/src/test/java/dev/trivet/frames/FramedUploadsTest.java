package dev.trivet.frames;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Ports;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.api.s3.S3Port;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.ExtentUpload;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.BadUpload;
import dev.trivet.extents.ExtentService;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.RawFrames;
import dev.trivet.files.data.DataPath;
import dev.trivet.local.TestClients;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.accesskeys.AccessKeysGrpc;
import dev.trivet.proto.accesskeys.CreateAccessKeyRequest;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.blobs.Extent;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthenticateRequest;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.ExtentId;
import io.grpc.CallOptions;
import io.grpc.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** The uploads of a mount's data path and of S3, against three nodes with authentication. */
@Tag("system")
final class FramedUploadsTest extends FramePorts {
  private static final AtomicInteger SESSIONS = new AtomicInteger();
  private static final byte[] EMPTY = {};
  private static ApiCluster cluster;
  private static ApiNode node;
  private static TrivetClient root;

  private final long session = SESSIONS.incrementAndGet();

  /** Only the ports that a test starts itself have TLS. */
  FramedUploadsTest() {
    super(true);
  }

  @BeforeAll
  static void startCluster() throws IOException {
    cluster = new ApiCluster();
    node = cluster.leader();
    var _ = node.replica.propose(FeatureLevel.raiseTo(FeatureLevel.HIGHEST)).join();
    root =
        TestClients.builder(List.of(cluster.endpoints().split(",", -1)))
            .user("root", "secret")
            .connect();
    root.access().addUser("root", "secret");
    root.access().addUser("other", "secret");
    root.access().grantRole("root", "root");
    root.access().enable();
  }

  @AfterAll
  static void stopCluster() throws IOException {
    root.close();
    cluster.close();
  }

  @BeforeEach
  void openSession() {
    String volume =
        root.volumes()
            .create(CreateVolumeRequest.newBuilder().setName("volume-" + session).build())
            .getName();
    var _ =
        cluster.whenLed(() ->
            VolumesGrpc.newBlockingStub(root.channel())
                .openSession(
                    OpenSessionRequest.newBuilder()
                        .setVolume(volume)
                        .setHolder("test")
                        .setSessionId(session)
                        .setTtlMillis(600_000)
                        .build()));
  }

  @Test
  void noBytesOfAMountTravelOverGrpc() throws Exception {
    long calls = grpcUploads();
    long framed = betweenNodes(ExtentService::framedBytes);
    int[] sizes = {1, 4096, 50_000, 200_000, 1 << 20, (3 << 20) + 17};

    for (int size : sizes) {
      assertStores(root.channel(), size);
    }

    assertThat(grpcUploads()).isEqualTo(calls);
    await()
        .until(() ->
            betweenNodes(ExtentService::framedBytes) >= framed + 2L * IntStream.of(sizes).sum());
  }

  @Test
  void noBytesOfAnS3UploadTravelOverGrpc(@TempDir Path spool) throws Exception {
    AccessKey key =
        AccessKeysGrpc.newBlockingStub(root.channel())
            .create(CreateAccessKeyRequest.newBuilder().setUser("root").build());
    int number = Ports.free(1).getFirst();
    ByteBuffer content = bytes((2 << 20) + 5);
    long framed = betweenNodes(ExtentService::framedBytes);
    try (S3Port s3 = node.newS3Port(spool);
        S3Client client =
            S3Client.builder()
                .endpointOverride(URI.create("http://127.0.0.1:" + number))
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .credentialsProvider(
                    StaticCredentialsProvider.create(
                        AwsBasicCredentials.create(key.getAccessKeyId(), key.getSecretAccessKey())))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .build()) {
      s3.start(new InetSocketAddress(InetAddress.getLoopbackAddress(), number));
      client.createBucket(request -> request.bucket("bucket"));

      client.putObject(
          request -> request.bucket("bucket").key("key"), RequestBody.fromByteBuffer(content));

      assertThat(
              client
                  .getObjectAsBytes(request -> request.bucket("bucket").key("key"))
                  .asByteBuffer())
          .isEqualTo(content);
    }
    await().until(() -> betweenNodes(ExtentService::framedBytes) >= framed + 2L * content.limit());
  }

  @Test
  void concurrentUploadsKeepTheirOwnBytes() throws Exception {
    List<Future<?>> uploads = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 6; i++) {
        int size = (5 << 20) + i;
        uploads.add(
            threads.submit(() -> {
              assertStores(root.channel(), size);
              return size;
            }));
      }
    }
    for (Future<?> upload : uploads) {
      upload.get();
    }
  }

  @Test
  void anUploadOverTlsUsesFramesAlsoAfterItsTokenWasRevoked() throws Exception {
    root.access().addUser("changing", "secret");
    root.access().grantRole("changing", "root");
    start("127.0.0.1", node.served());
    try (TrivetClient client = builder("unknown").user("changing", "secret").connect()) {
      await().ignoreExceptions().untilAsserted(() -> assertStoresFrames(client));
      long calls = grpcUploads();

      root.access().changePassword("changing", "secret");

      assertStores(client.channel(), (2 << 20) + 1);
      assertThat(grpcUploads()).isEqualTo(calls);
    }
  }

  @Test
  void aSmallUploadDoesNotWaitForLargeOnes() throws IOException {
    List<ExtentStorage.Upload> large = Stream.generate(node.extents::beginPrompt).limit(8).toList();
    try (RawFrames connection = connectAs("root")) {
      assertThat(begin(connection, session, 10)).isNull();
      assertThat(connection.call(ExtentFrames.DATA, RawFrames.data(0, 10))).isNull();
      assertThat(connection.call(ExtentFrames.END, EMPTY)).isNull();
    } finally {
      large.forEach(ExtentStorage.Upload::close);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aBadFrameStoresNothing(BadUpload bad) throws IOException {
    List<Path> before = settledFiles();
    try (RawFrames connection = connectAs("root")) {
      assertThat(begin(connection, session, BadUpload.SIZE)).isNull();

      bad.assertRejected(connection, EMPTY);

      assertThat(settledFiles()).isEqualTo(before);
    }
  }

  @Test
  void anUploadOfAnotherSizeThanAnnouncedStoresNothing() throws IOException {
    List<Path> before = settledFiles();
    try (RawFrames connection = connectAs("root")) {
      for (long size : new long[] {-1, 0, (1L << 30) + 1}) {
        assertThat(begin(connection, session, size)).isEqualTo(ErrorCode.INVALID_ARGUMENT);
      }
      assertThat(connection.call(ExtentFrames.BEGIN, new byte[15]))
          .isEqualTo(ErrorCode.UNREADABLE_REQUEST);

      assertThat(begin(connection, session, 10)).isNull();
      assertThat(connection.call(ExtentFrames.DATA, RawFrames.data(0, 11)))
          .isEqualTo(ErrorCode.INVALID_ARGUMENT);

      assertThat(begin(connection, session, 10)).isNull();
      assertThat(connection.call(ExtentFrames.DATA, RawFrames.data(0, 9))).isNull();
      assertThat(connection.call(ExtentFrames.END, EMPTY)).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    }
    assertThat(settledFiles()).isEqualTo(before);
  }

  @Test
  void anUnauthorizedUploadStoresNothing() throws IOException {
    List<Path> before = settledFiles();
    try (RawFrames anonymous = new RawFrames(node.self.clientAddress());
        RawFrames other = connectAs("other");
        RawFrames sessionless = connectAs("root")) {
      assertThat(anonymous.hello("")).isEqualTo(ErrorCode.USER_EMPTY);
      assertThat(begin(anonymous, session, 10)).isEqualTo(ErrorCode.UNREACHABLE);
      assertThat(begin(other, session, 10)).isEqualTo(ErrorCode.PERMISSION_DENIED);
      assertThat(begin(sessionless, 999, 10)).isEqualTo(ErrorCode.SESSION_EXPIRED);

      for (RawFrames connection : List.of(anonymous, other, sessionless)) {
        assertThat(connection.call(ExtentFrames.DATA, RawFrames.data(0, 10))).isNotNull();
        assertThat(connection.call(ExtentFrames.END, EMPTY)).isNotNull();
      }
    }
    assertThat(settledFiles()).isEqualTo(before);
  }

  private void assertStoresFrames(TrivetClient client) throws Exception {
    assertThat(
            ExtentUpload.sendFrames(
                client.channel(), CallOptions.DEFAULT, session, List.of(bytes(1))))
        .isNotNull();
  }

  /** Uploads pieces that end within blocks, and reads the extent through each node. */
  private void assertStores(Channel channel, int size) throws Exception {
    ByteBuffer content = bytes(size);
    List<ByteBuffer> pieces = new ArrayList<>();
    for (int at = 0; at < size; at += 70_001) {
      pieces.add(content.duplicate().position(at).limit(Math.min(size, at + 70_001)));
    }
    Extent extent = new DataPath(channel, session, () -> true).upload(pieces).getExtent();
    assertThat(extent.getSizeBytes()).isEqualTo(size);
    for (ApiNode each : cluster.nodes) {
      ByteBuffer stored = ByteBuffer.allocate(size);
      each.extents.readInto(ExtentId.of(extent.getId()), 0, stored);
      assertThat(stored.flip()).isEqualTo(content);
    }
  }

  private static RawFrames connectAs(String user) throws IOException {
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setName(user).setPassword("secret").build();
    String token =
        cluster
            .whenLed(() -> AuthGrpc.newBlockingStub(node.channel).authenticate(login))
            .getToken();
    RawFrames connection = new RawFrames(node.self.clientAddress());
    assertThat(connection.hello(token)).isNull();
    return connection;
  }

  private static @Nullable ErrorCode begin(RawFrames connection, long sessionId, long size)
      throws IOException {
    return connection.call(
        ExtentFrames.BEGIN, ByteBuffer.allocate(16).putLong(sessionId).putLong(size).array());
  }

  /** The extent files of all nodes, once none is incomplete. */
  private static List<Path> settledFiles() {
    return await()
        .ignoreExceptions()
        .until(
            () -> RawFrames.extentFiles(cluster.directoryOf(node).resolve("..")),
            files -> files.stream().allMatch(file -> file.toString().endsWith(".extent")));
  }

  private static long betweenNodes(ToLongFunction<ExtentService> bytes) {
    return cluster.nodes.stream().map(each -> each.extentService).mapToLong(bytes).sum();
  }

  private static long grpcUploads() throws IOException, InterruptedException {
    long calls = 0;
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (ApiNode each : cluster.nodes) {
        HttpRequest request =
            HttpRequest.newBuilder(URI.create("http://" + each.self.clientAddress() + "/metrics"))
                .build();
        calls +=
            http.send(request, HttpResponse.BodyHandlers.ofLines())
                .body()
                .filter(line ->
                    line.startsWith("grpc_server_started_total") && line.contains("WriteExtent"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
      }
    }
    return calls;
  }
}
