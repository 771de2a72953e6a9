package dev.trivet.local;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.HostAndPort;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import com.google.protobuf.CodedOutputStream;
import dev.trivet.client.TrivetClient;
import dev.trivet.frames.Frames;
import dev.trivet.frames.SessionFrames;
import dev.trivet.proto.accesskeys.AccessKey;
import dev.trivet.proto.api.VolumesGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4FamilyHttpSigner.AuthLocation;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/**
 * For each port and format, the widest and deepest requests below the size limit, 50 at once, leave
 * a node serving. It has the heap and the direct memory that a swarm's limit gives it. It requires
 * no login, so that every request reaches its parser.
 */
@Tag("long")
@Timeout(600)
final class WideRequestsIT {
  private static final int AT_ONCE = 50;
  private static final int BODY_BYTES = 4_150_000;
  private static final int XML_BYTES = 2_050_000;
  private static final String CLOSED = "closed";
  private static final String BUSY = "429";
  private static final String GRPC_BUSY = "RESOURCE_EXHAUSTED";
  private static final NodeProcess.Addresses PORTS = NodeProcess.Addresses.free();

  @TempDir private static Path directory;
  private static NodeProcess node;
  private static LocalCluster cluster;
  private static TrivetClient client;

  @BeforeAll
  static void startNode() throws IOException, InterruptedException {
    node = new NodeProcess("n1", directory.resolve("n1"), PORTS, List.of());
    cluster =
        LocalCluster.of(List.of(node), List.of("-Xmx256m", "-XX:MaxDirectMemorySize=192m"))
            .withS3();
    Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(32));
    cluster.start(node, List.of(), List.of("--secret=" + secret));
    cluster.awaitReady(Duration.ofMinutes(3));
    client = TestClients.connect(cluster.endpoints());
  }

  @AfterAll
  static void stopNode() {
    TestClients.close(client, cluster);
  }

  @Test
  void jsonOfTheGatewayAndTheConsole() throws Exception {
    String members = joined(1_100_000, 99_000, i -> "\"" + i + "\":1,");
    for (String body :
        List.of(
            "{\"success\":[" + "{},".repeat(BODY_BYTES / 3) + "{}]}",
            "{" + members + "\"success\":\"" + "x".repeat(3_000_000) + "\"}",
            "{\"x\":" + "[".repeat(BODY_BYTES),
            "{\"compare\":[{\"version\":\"" + "1".repeat(BODY_BYTES) + "\"}]}")) {
      assertSurvives(post(node.endpoint(), "POST /v3/kv/txn", body), "400", BUSY, CLOSED);
    }
    String numbers = "{\"x\":[" + "1,".repeat(BODY_BYTES / 2) + "1]}";
    assertSurvives(post(node.endpoint(), "POST /ui/login", numbers), "400", BUSY, CLOSED);
    assertSurvives(post(node.endpoint(), "POST /readyz", numbers), "200", "405", BUSY, CLOSED);
  }

  @Test
  void streamedJson() throws Exception {
    String unfinished = "{\"x\":\"" + "x".repeat(BODY_BYTES);
    assertSurvives(post(node.endpoint(), "POST /v3/watch", unfinished), "400", BUSY);

    byte[] wide = ("{\"x\":[" + "{},".repeat(BODY_BYTES / 3) + "1]}").getBytes(UTF_8);
    byte[] upgrade =
        """
        GET /v3/watch HTTP/1.1\r
        Host: x\r
        Upgrade: websocket\r
        Connection: Upgrade\r
        Sec-WebSocket-Key: a2V5\r
        Sec-WebSocket-Version: 13\r
        \r
        """
            .getBytes(US_ASCII);
    byte[] frame = ByteBuffer.allocate(14).putShort((short) 0x81ff).putLong(wide.length).array();
    assertSurvives(
        exchange(
            node.endpoint(),
            Bytes.concat(upgrade, frame, wide),
            in ->
                new String(in.readAllBytes(), US_ASCII).contains("100000 values")
                    ? "wide"
                    : CLOSED),
        "wide",
        CLOSED);
  }

  @Test
  void headers() throws Exception {
    for (String address : List.of(node.endpoint(), node.s3Endpoint())) {
      String head = "GET / HTTP/1.1\r\n" + "a:b\r\n".repeat(3_000) + "\r\n";
      assertSurvives(
          exchange(address, head.getBytes(US_ASCII), WideRequestsIT::status), "400", "403", CLOSED);
    }
  }

  @Test
  void grpcOnTheClientPort() throws Exception {
    String txn = "etcdserverpb.KV/Txn";
    byte[] comparisons = "\n\0".repeat(BODY_BYTES / 2).getBytes(US_ASCII);
    for (byte[] wide : List.of(comparisons, unknownFields(800_000), unknownFields(60_000))) {
      byte[] request = Bytes.concat(wide, "\n\0".repeat(129).getBytes(US_ASCII));
      assertCallsSurvive(node.endpoint(), txn, request, "INVALID_ARGUMENT", GRPC_BUSY);
    }
    byte[] groups = "s".repeat(BODY_BYTES).getBytes(US_ASCII);
    assertCallsSurvive(node.endpoint(), txn, groups, "INTERNAL", GRPC_BUSY);
    byte[] longKey = inFirstField(inFirstField(new byte[BODY_BYTES]));
    assertCallsSurvive(node.endpoint(), "etcdserverpb.Watch/Watch", longKey, "OPEN", GRPC_BUSY);
  }

  @Test
  void grpcOnThePortsBetweenNodes() throws Exception {
    byte[] wide = unknownFields(800_000);
    String[] rejections = {"UNAUTHENTICATED", "PERMISSION_DENIED", "FAILED_PRECONDITION"};
    assertCallsSurvive(PORTS.peer(), "trivet.peer.v1.Peers/ProposeMany", wide, rejections);
    assertCallsSurvive(
        PORTS.raft(), "ratis.grpc.RaftServerProtocolService/requestVote", wide, rejections);
  }

  @Test
  void frames() throws Exception {
    ByteArrayOutputStream append = frameRequests();
    addFrame(append, Frames.JOURNAL_APPEND, ByteBuffer.wrap(unknownFields(200_000)));
    assertSurvives(lastError(append, 2), "REQUEST_TOO_LARGE", "TOO_MANY_REQUESTS", CLOSED);

    ByteArrayOutputStream session = frameRequests();
    addFrame(session, SessionFrames.OPEN);
    SessionFrames.write(
        SessionFrames.typeOf(VolumesGrpc.getMutateMethod()),
        1,
        ByteBuffer.wrap(unknownFields(800_000)),
        (type, parts) -> addFrame(session, type, parts));
    assertSurvives(lastError(session, 3), "REQUEST_TOO_LARGE", "TOO_MANY_REQUESTS", CLOSED);
  }

  @Test
  void xmlAndPoliciesOfS3() throws Exception {
    client.blobs().createBucket("wide");
    AccessKey key = client.access().createAccessKey("wide");
    for (String content :
        List.of(
            "<a/>".repeat(XML_BYTES / 4),
            joined(
                XML_BYTES,
                49_000,
                i -> "<a%1$x b%1$x='' c%1$x='' d%1$x='' e%1$x=''/>".formatted(i)),
            "<a>".repeat(XML_BYTES / 3))) {
      String document = "<Tagging>" + content + "</Tagging>";
      assertSurvives(post(node.s3Endpoint(), signedPut(key, "tagging"), document), "400", "503");
    }
    for (String policy : List.of("[" + "1,".repeat(XML_BYTES / 2) + "1]", "[".repeat(20_000))) {
      assertSurvives(post(node.s3Endpoint(), signedPut(key, "policy"), policy), "400", "503");
    }
  }

  private static void assertSurvives(Callable<String> request, String... outcomes)
      throws Exception {
    List<String> seen = new ArrayList<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<String> outcome : threads.invokeAll(Collections.nCopies(AT_ONCE, request))) {
        seen.add(outcome.get());
      }
    }

    assertThat(Files.readString(node.logFile())).doesNotContain("OutOfMemory", "OutOfDirectMemory");
    assertThat(seen).isSubsetOf(outcomes);
    assertThat(request.call()).as("one alone").isIn((Object[]) outcomes).isNotEqualTo(CLOSED);
    // This also needs the memory that the requests have held.
    ByteString key = ByteString.copyFromUtf8("served");
    var _ = client.keys().put(key, ByteString.copyFrom(new byte[1 << 20]));
    assertThat(client.keys().get(key)).isPresent();
  }

  private static String joined(int maxChars, int maxCount, IntFunction<String> part) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < maxCount && text.length() < maxChars; i++) {
      text.append(part.apply(i));
    }
    return text.toString();
  }

  private static byte[] unknownFields(int count) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    for (int i = 0; i < count; i++) {
      out.writeBool(10_000 + i, true);
    }
    out.flush();
    return bytes.toByteArray();
  }

  private static byte[] inFirstField(byte[] content) {
    return BytesValue.of(ByteString.copyFrom(content)).toByteArray();
  }

  private interface Outcome {
    String read(DataInputStream response) throws IOException;
  }

  private static Callable<String> exchange(String address, byte[] request, Outcome outcome) {
    HostAndPort port = HostAndPort.fromString(address);
    return () -> {
      try (Socket socket = new Socket(port.getHost(), port.getPort())) {
        socket.getOutputStream().write(request);
        return outcome.read(new DataInputStream(socket.getInputStream()));
      } catch (SocketException | EOFException _) {
        return CLOSED;
      }
    };
  }

  private static Callable<String> post(String address, String methodAndPath, String body) {
    byte[] request =
        "%s HTTP/1.1\r\nHost: %s\r\nX-Trivet-Console: 1\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(methodAndPath, address, body.length(), body)
            .getBytes(US_ASCII);
    return exchange(address, request, WideRequestsIT::status);
  }

  private static String status(DataInputStream response) throws IOException {
    response.skipNBytes("HTTP/1.1 ".length());
    return new String(response.readNBytes(3), US_ASCII);
  }

  private static String signedPut(AccessKey key, String subresource) {
    URI signed =
        AwsV4HttpSigner.create()
            .sign(
                SignRequest.builder(
                        AwsCredentialsIdentity.create(
                            key.getAccessKeyId(), key.getSecretAccessKey()))
                    .request(
                        SdkHttpRequest.builder()
                            .method(SdkHttpMethod.PUT)
                            .uri(URI.create("http://" + node.s3Endpoint() + "/wide"))
                            .putRawQueryParameter(subresource, "")
                            .build())
                    .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                    .putProperty(AwsV4HttpSigner.REGION_NAME, "us-east-1")
                    .putProperty(AwsV4HttpSigner.AUTH_LOCATION, AuthLocation.QUERY_STRING)
                    .putProperty(AwsV4HttpSigner.EXPIRATION_DURATION, Duration.ofHours(1))
                    .putProperty(AwsV4HttpSigner.PAYLOAD_SIGNING_ENABLED, false)
                    .build())
            .request()
            .getUri();
    return "PUT " + signed.getRawPath() + "?" + signed.getRawQuery();
  }

  private static ByteArrayOutputStream frameRequests() {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    addFrame(out, Frames.HELLO);
    return out;
  }

  private static void addFrame(ByteArrayOutputStream out, int type, ByteBuffer... parts) {
    out.writeBytes(Frames.header(type, parts).array());
    for (ByteBuffer part : parts) {
      out.writeBytes(ByteString.copyFrom(part.duplicate()).toByteArray());
    }
  }

  /** Sends the hello, and the other frames once that has its response. */
  private static Callable<String> lastError(ByteArrayOutputStream frames, int responses) {
    byte[] bytes = frames.toByteArray();
    HostAndPort port = HostAndPort.fromString(node.endpoint());
    return () -> {
      try (Socket socket = new Socket(port.getHost(), port.getPort())) {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        socket.getOutputStream().write(Frames.PREFACE.getBytes(US_ASCII));
        in.skipNBytes(Frames.GREETING.length());
        socket.getOutputStream().write(bytes, 0, Frames.HEADER_BYTES);
        String payload = readFrame(in);
        socket
            .getOutputStream()
            .write(bytes, Frames.HEADER_BYTES, bytes.length - Frames.HEADER_BYTES);
        for (int i = 1; i < responses; i++) {
          payload = readFrame(in);
        }
        return payload.trim().split(" ", -1)[0];
      } catch (SocketException | EOFException _) {
        return CLOSED;
      }
    };
  }

  private static String readFrame(DataInputStream in) throws IOException {
    int length = in.readInt();
    in.skipNBytes(Frames.HEADER_BYTES - Integer.BYTES);
    return new String(in.readNBytes(length), US_ASCII);
  }

  /** A stream that responds stays open until the node has been checked. */
  private static void assertCallsSurvive(
      String address, String name, byte[] request, String... outcomes) throws Exception {
    MethodDescriptor<byte[], byte[]> method =
        MethodDescriptor.newBuilder(new RawBytes(), new RawBytes())
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName(name)
            .build();
    Queue<ManagedChannel> channels = new ConcurrentLinkedQueue<>();
    Callable<String> call =
        () -> {
          ManagedChannel channel = NettyChannelBuilder.forTarget(address).usePlaintext().build();
          channels.add(channel);
          return call(channel.newCall(method, CallOptions.DEFAULT), request);
        };
    try {
      assertSurvives(call, outcomes);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  private static String call(ClientCall<byte[], byte[]> call, byte[] request) {
    CompletableFuture<String> outcome = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] response) {
            outcome.complete("OPEN");
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            outcome.complete(status.getCode().name());
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    return outcome.join();
  }

  private static final class RawBytes implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] bytes) {
      return new ByteArrayInputStream(bytes);
    }

    @Override
    public byte[] parse(InputStream ignored) {
      return new byte[0];
    }
  }
}
