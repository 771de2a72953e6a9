package dev.trivet.frames;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.trivet.api.port.PortServices;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.FrameConnection;
import dev.trivet.client.internal.frames.FrameWaiter;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.TestClients;
import dev.trivet.peer.frames.FrameService;
import io.grpc.Attributes;
import io.netty.handler.ssl.JdkSslContext;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** The real client and port over real sockets. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
@Tag("system")
final class FramedConnectionsTest extends FramePorts {
  private static final int BLOCK = 42;

  private final CompletableFuture<ByteBuffer> unblocked = new CompletableFuture<>();
  private final PortServices served =
      new PortServices(List.of(), List.of(), Map.of(), Map.of()).withFrames(new Echo());

  FramedConnectionsTest(boolean isTls) {
    super(isTls);
  }

  @BeforeEach
  void startPort() throws IOException {
    start("127.0.0.1", served);
  }

  @AfterEach
  void unblock() {
    unblocked.complete(bytes(0));
  }

  @Test
  void payloadsOfEverySizeArriveIntactOnAnyThread() {
    FrameConnection connection = frames(builder("root")).connect(endpoint, TIMEOUT);
    assertThat(connection.memberName()).isEqualTo("n1");
    assertThat(connection.incarnation()).isEqualTo("17");
    for (int size :
        List.of(0, 1, 8192, 20_471, 20_472, 20_481, 131_073, Frames.MAX_PAYLOAD_BYTES)) {
      ByteBuffer heap = bytes(size);
      ByteBuffer direct = ByteBuffer.allocateDirect(size).put(0, heap, 0, size).position(size / 3);
      assertThat(connection.call(ECHO, TIMEOUT, heap.slice(0, size / 3), direct)).isEqualTo(heap);
      assertThat(
              CompletableFuture.supplyAsync(
                      () -> connection.call(ECHO, TIMEOUT, heap), Thread::startVirtualThread)
                  .join())
          .isEqualTo(heap);
    }
  }

  @Test
  void aRejectedRequestLeavesTheConnectionUsable() {
    FrameConnection connection = frames(builder("root")).connect(endpoint, TIMEOUT);
    assertFails(ErrorCode.UNIMPLEMENTED, () -> connection.call(200, TIMEOUT));
    assertFails(
        ErrorCode.REQUEST_TOO_LARGE,
        () -> connection.send(ECHO, bytes(Frames.MAX_PAYLOAD_BYTES + 1)));
    assertThat(connection.call(ECHO, TIMEOUT, bytes(5))).isEqualTo(bytes(5));
  }

  @Test
  void aBlockedHandlerDelaysOnlyItsOwnConnection() {
    FrameClient client = frames(builder("root"));
    FrameConnection slow = client.connect(endpoint, TIMEOUT);
    slow.send(BLOCK);
    int count = 40;
    for (int i = 0; i < count; i++) {
      ByteBuffer reused = bytes(100_000 + i);
      slow.send(ECHO, reused);
      reused.put(new byte[reused.remaining()]);
    }
    FrameConnection fast = client.connect(endpoint, TIMEOUT);
    assertThat(fast.call(ECHO, TIMEOUT, bytes(3))).isEqualTo(bytes(3));
    assertThat(slow.poll()).isNull();

    unblocked.complete(bytes(100_000 - 1));
    try (FrameWaiter waiter = new FrameWaiter()) {
      while (slow.pending() > 0) {
        waiter.await(List.of(fast, slow), TimeUnit.HOURS.toNanos(1));
        ByteBuffer response = slow.poll();
        if (response != null) {
          assertThat(response).isEqualTo(bytes(100_000 + count - 1 - slow.pending()));
        }
      }
    }
  }

  @Test
  void aHangingNodeCostsLimitedTimeAndMemory() {
    FrameClient client = frames(builder("root"));
    FrameConnection waiting = client.connect(endpoint, TIMEOUT);
    assertFails(ErrorCode.DEADLINE_EXCEEDED, () -> waiting.call(BLOCK, Duration.ofMillis(20)));
    assertThat(waiting.isOpen()).isFalse();

    FrameConnection sending = client.connect(endpoint, TIMEOUT);
    ByteBuffer large = bytes(1 << 20);
    assertFails(
        ErrorCode.TOO_MANY_REQUESTS,
        () -> IntStream.range(0, 100).forEach(_ -> sending.send(BLOCK, large)));
    assertThat(sending.isOpen()).isFalse();
  }

  @Test
  void closingThePortEndsItsConnections() {
    FrameConnection connection = frames(builder("root")).connect(endpoint, TIMEOUT);
    port.close();
    assertFails(ErrorCode.UNREACHABLE, () -> connection.call(ECHO, TIMEOUT));
  }

  @Test
  void badFramesReachNoHandler() throws IOException {
    String token = "";
    byte[] valid = frame(ECHO, bytes(50_000));
    byte[] damaged = valid.clone();
    damaged[40_000]++;
    byte[] header = Arrays.copyOf(valid, Frames.HEADER_BYTES);

    assertThat(exchange(null, frame(ECHO, bytes(1)))).contains("must be HELLO");
    assertThat(exchange(null, header)).contains("REQUEST_TOO_LARGE");
    assertThat(exchange(null, frame(Frames.HELLO, bytes(20)))).contains("INVALID_AUTH_TOKEN");
    for (int length : List.of(-1, Frames.MAX_PAYLOAD_BYTES + 1)) {
      assertThat(exchange(token, ByteBuffer.wrap(header).putInt(length).array()))
          .contains("REQUEST_TOO_LARGE");
    }
    assertThat(exchange(token, damaged)).contains("wrong checksum");
    try (Socket socket = open(token)) {
      socket.getOutputStream().write(valid, 0, valid.length - 1);
      socket.shutdownOutput();
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
    assertThat(handled).hasValue(0);

    try (Socket socket = open(token)) {
      socket.getOutputStream().write(valid);
      await().until(() -> handled.get() == 1);
    }
  }

  @Test
  void anHttpServerIsUnsupportedAndNotAskedAgain() throws IOException {
    FrameClient client = frames(TestClients.builder(List.of(endpoint)));
    HttpServer http =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    String address = "127.0.0.1:" + http.getAddress().getPort();
    http.start();
    try {
      assertFails(ErrorCode.UNIMPLEMENTED, () -> client.connect(address, TIMEOUT));
    } finally {
      http.stop(0);
    }
    assertFails(ErrorCode.UNIMPLEMENTED, () -> client.connect(address, TIMEOUT));
  }

  @Test
  void aCertificateMustNameTheHost() throws IOException {
    start("127.0.0.2", served);
    FrameClient client = frames(builder("root"));
    if (isTls) {
      assertThatThrownBy(() -> client.connect(endpoint, TIMEOUT))
          .hasMessageContaining("subject alternative names");
    } else {
      assertThat(client.connect(endpoint, TIMEOUT).isOpen()).isTrue();
    }
  }

  /** Returns all that the node sends until it closes the connection. */
  private String exchange(@Nullable String token, byte[] bytes) throws IOException {
    try (Socket socket = open(token)) {
      socket.getOutputStream().write(bytes);
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private Socket open(@Nullable String token) throws IOException {
    SocketFactory sockets =
        builder("unknown").tls() instanceof JdkSslContext tls
            ? tls.context().getSocketFactory()
            : SocketFactory.getDefault();
    Socket socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port.port());
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    socket.getOutputStream().write(Frames.PREFACE.getBytes(UTF_8));
    DataInputStream in = new DataInputStream(socket.getInputStream());
    in.skipNBytes(Frames.GREETING.length());
    if (token != null) {
      socket.getOutputStream().write(frame(Frames.HELLO, UTF_8.encode(token)));
      in.readFully(new byte[in.readInt() + Frames.HEADER_BYTES - Integer.BYTES]);
    }
    return socket;
  }

  private static byte[] frame(int type, ByteBuffer payload) {
    return ByteBuffer.allocate(Frames.HEADER_BYTES + payload.remaining())
        .put(Frames.header(type, payload))
        .put(payload)
        .array();
  }

  /** Accepts only the empty token. */
  private final class Echo implements FrameService, FrameService.Requests {
    @Override
    public String identity() {
      return "n1@17";
    }

    @Override
    public Requests open(String token, Attributes connection) {
      if (!token.isEmpty()) {
        throw ErrorCode.INVALID_AUTH_TOKEN.exception();
      }
      return this;
    }

    @Override
    public void authenticate() {}

    @Override
    public ByteBuffer handle(int type, ByteBuffer payload, FrameService.Buffers buffers) {
      handled.incrementAndGet();
      return switch (type) {
        case ECHO -> payload;
        case BLOCK -> unblocked.join();
        default -> throw ErrorCode.UNIMPLEMENTED.exception();
      };
    }
  }
}
