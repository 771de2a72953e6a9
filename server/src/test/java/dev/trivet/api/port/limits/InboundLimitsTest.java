package dev.trivet.api.port.limits;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.PortServices;
import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpListener;
import dev.trivet.api.port.http.HttpResponseStream;
import dev.trivet.api.port.http.StreamingHttpHandler;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.PutResponse;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A port with small limits, and clients that stop halfway. Frames: RFC 9113 and RFC 6455. */
@Timeout(120)
final class InboundLimitsTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final int BUDGET = 100_000;
  private static final int CONNECTIONS = 3;
  private static final int RESETS = 10;
  private static final int PIECE = 15_000;
  private static final String PUT = "/etcdserverpb.KV/Put";
  private static final String WATCH = "/etcdserverpb.Watch/Watch";
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int GOAWAY = 7;
  private static final int END_HEADERS = 4;
  private static final int CANCEL = 8;

  private final InboundLimits limits = new InboundLimits(BUDGET, CONNECTIONS, RESETS);
  private final AtomicInteger messages = new AtomicInteger();
  private final ClientPort port =
      new ClientPort(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
          new PortServices(
              List.of(new Puts(), new Watches()), List.of(), Map.of(), Map.of("/ws", new Sink())),
          limits);
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    port.start();
    channel =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), port.port()))
            .usePlaintext()
            .build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    port.close();
  }

  @Test
  void whileTheBudgetIsHeldLargeRequestsAreRejectedAndSmallOnesServed() throws IOException {
    try (Socket slow = http2()) {
      for (int stream = 1; stream < 12; stream += 2) {
        call(slow, stream, WATCH);
        frame(slow, DATA, 0, stream, message(1 << 20, PIECE));
      }
      awaitHeld(6 * PIECE);

      assertThatThrownBy(() -> put(60_000))
          .isInstanceOfSatisfying(
              StatusRuntimeException.class,
              e -> assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED));
      put(PIECE);
      frame(slow, RST_STREAM, 0, 1, ByteBuffer.allocate(4).putInt(CANCEL).array());
      awaitHeld(5 * PIECE);
    }

    awaitHeld(0);
    for (int i = 0; i < 5; i++) {
      put(60_000);
    }
  }

  @Test
  void oneConnectionLeavesRoomForTheLargeRequestsOfOthers() throws IOException {
    try (Socket slow = http2()) {
      for (int stream = 1; stream < 10; stream += 2) {
        call(slow, stream, WATCH);
        frame(slow, DATA, 0, stream, message(1 << 20, 10_000));
        frame(slow, DATA, 0, stream, new byte[8_000]);
      }

      skipTo(slow, RST_STREAM);

      awaitHeld(4 * 18_000);
      put(20_000);
    }
  }

  @Test
  void aCompleteMessageIsHeldOnlyIfItsCallWaitsForTheEndOfTheStream() throws IOException {
    byte[] request = request(PIECE).toByteArray();
    byte[] framed =
        ByteBuffer.wrap(message(request.length, request.length)).put(5, request).array();
    try (Socket client = http2()) {
      call(client, 1, WATCH);
      for (int i = 0; i < 20; i++) {
        // Split inside the prefix.
        frame(client, DATA, 0, 1, new byte[] {0, 0, 0});
        frame(client, DATA, 0, 1, new byte[] {0, 2, 0x1a});
        frame(client, DATA, 0, 1, new byte[] {0});
      }
      await().atMost(PATIENCE).until(() -> messages.get() == 20);
      awaitHeld(0);

      call(client, 3, PUT);
      frame(client, DATA, 0, 3, framed);
      awaitHeld(framed.length);
    }
  }

  @Test
  void aWebSocketIsClosedWhenItsIncompleteMessageExceedsTheBudget() throws IOException {
    try (Socket client = connect()) {
      write(
          client,
          """
          GET /ws HTTP/1.1\r
          Host: x\r
          Upgrade: websocket\r
          Connection: Upgrade\r
          Sec-WebSocket-Key: a2V5\r
          Sec-WebSocket-Version: 13\r
          \r
          """);
      assertThat(client.getInputStream().readNBytes(12)).asString(US_ASCII).endsWith("101");
      for (int i = 0; i < 5; i++) {
        client.getOutputStream().write(webSocketFrame(70_000, 70_000));
      }
      await().atMost(PATIENCE).until(() -> messages.get() == 5);
      awaitHeld(0);

      client.getOutputStream().write(webSocketFrame(1 << 20, BUDGET - 13));

      assertThat(client.getInputStream().readAllBytes()).asString(US_ASCII).endsWith("\r\n\r\n");
    }
    awaitHeld(0);
  }

  @Test
  void aConnectionAboveTheLimitIsClosedUntilAnotherOneEnds() throws IOException {
    try (Socket first = http2();
        Socket second = http2()) {
      try (Socket third = http2()) {
        for (Socket admitted : List.of(first, second, third)) {
          frame(admitted, PING, 0, 0, new byte[Long.BYTES]);
          skipTo(admitted, PING);
        }

        assertThatThrownBy(() -> put(1)).isInstanceOf(StatusRuntimeException.class);
      }

      await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> put(1));
    }
  }

  @Test
  void aConnectionThatResetsTooManyStreamsIsClosed() throws IOException {
    try (Socket client = http2()) {
      for (int i = 0; i <= RESETS; i++) {
        call(client, 2 * i + 1, WATCH);
        frame(client, RST_STREAM, 0, 2 * i + 1, ByteBuffer.allocate(4).putInt(CANCEL).array());
      }

      skipTo(client, GOAWAY);
    }
  }

  private void awaitHeld(long bytes) {
    await().atMost(PATIENCE).untilAsserted(() -> assertThat(limits.bytesHeld()).isEqualTo(bytes));
  }

  private void put(int bytes) {
    var _ = KVGrpc.newBlockingStub(channel).put(request(bytes));
  }

  private static PutRequest request(int bytes) {
    return PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])).build();
  }

  private static byte[] message(int declared, int sent) {
    return ByteBuffer.allocate(5 + sent).put((byte) 0).putInt(declared).array();
  }

  /** A final binary frame with a 14-byte header and a mask of zeros. */
  private static byte[] webSocketFrame(long declared, int sent) {
    return ByteBuffer.allocate(14 + sent).putShort((short) 0x82ff).putLong(declared).array();
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port());
    socket.setSoTimeout((int) PATIENCE.toMillis());
    return socket;
  }

  private Socket http2() throws IOException {
    Socket socket = connect();
    write(socket, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    frame(socket, SETTINGS, 0, 0, new byte[0]);
    skipTo(socket, SETTINGS);
    frame(socket, SETTINGS, 1, 0, new byte[0]);
    return socket;
  }

  private static void call(Socket socket, int stream, String path) throws IOException {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (String header :
        List.of(
            ":method POST",
            ":scheme http",
            ":authority x",
            ":path " + path,
            "content-type application/grpc",
            "te trailers")) {
      // HPACK: a literal name and value, not indexed.
      block.write(0);
      for (String text : header.split(" ", -1)) {
        block.write(text.length());
        block.writeBytes(text.getBytes(US_ASCII));
      }
    }
    frame(socket, HEADERS, END_HEADERS, stream, block.toByteArray());
  }

  private static void write(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(US_ASCII));
  }

  private static void frame(Socket socket, int type, int flags, int stream, byte[] payload)
      throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
    frame
        .putInt((payload.length << Byte.SIZE) | type)
        .put((byte) flags)
        .putInt(stream)
        .put(payload);
    socket.getOutputStream().write(frame.array());
  }

  /** Fails if no frame of that type arrives. */
  private static void skipTo(Socket socket, int type) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    int lengthAndType;
    do {
      lengthAndType = in.readInt();
      in.skipNBytes(5L + (lengthAndType >>> Byte.SIZE));
    } while ((lengthAndType & 0xff) != type);
  }

  private static final class Puts extends KVGrpc.KVImplBase {
    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> response) {
      response.onNext(PutResponse.getDefaultInstance());
      response.onCompleted();
    }
  }

  private final class Watches extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          messages.incrementAndGet();
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private final class Sink implements StreamingHttpHandler {
    @Override
    public boolean isBodyInPieces() {
      return true;
    }

    @Override
    public HttpListener begin(HttpCall call, HttpResponseStream httpResponseStream) {
      httpResponseStream.readOn();
      return new HttpListener() {
        @Override
        public void onPiece(ByteString piece) {
          messages.incrementAndGet();
          httpResponseStream.readOn();
        }

        @Override
        public void onBodyEnd() {}

        @Override
        public void onWritable() {}

        @Override
        public void onGone() {}
      };
    }
  }
}
