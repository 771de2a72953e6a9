package dev.trivet.frames;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.PortServices;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.NearestCalls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.local.TestClients;
import dev.trivet.peer.frames.FrameService;
import io.grpc.Attributes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Failover between two ports. */
final class NearestCallsTest {
  private final Responder first = new Responder("first");
  private final Responder second = new Responder("second");
  private final TrivetClient client =
      TestClients.connect(List.of(first.endpoint(), second.endpoint()));
  private final NearestCalls calls =
      Objects.requireNonNull(FrameClient.of(client.channel())).nearest();

  NearestCallsTest() throws IOException {}

  @BeforeEach
  void connect() {
    await().until(() -> call().equals("first"));
  }

  @AfterEach
  void close() {
    client.close();
    first.port.close();
    second.port.close();
  }

  @Test
  void aHangingNodeIsAskedOnce() {
    CompletableFuture<Void> hang = new CompletableFuture<>();
    AtomicInteger asked = new AtomicInteger();
    first.onRequest =
        () -> {
          asked.incrementAndGet();
          hang.join();
        };
    try {
      for (int i = 0; i < 3; i++) {
        await().until(() -> call().equals("second"));
      }
      assertThat(asked).hasValue(1);
    } finally {
      hang.complete(null);
    }
  }

  @Test
  void aNodeIsUsedAgainAfterItHasRecovered() {
    second.port.close();
    first.onRequest =
        () -> {
          throw ErrorCode.NO_LEADER.exception();
        };
    assertThat(call()).isEqualTo("unserved");

    first.onRequest = () -> {};
    await().until(() -> call().equals("first"));
  }

  private String call() {
    ByteBuffer target = ByteBuffer.allocate(20).position(3);
    int length = calls.call(Frames.PING, ByteBuffer.allocate(0), target);
    return length == NearestCalls.UNSERVED
        ? "unserved"
        : UTF_8.decode(target.limit(3 + length)).toString();
  }

  /** Responds with its name. */
  private static final class Responder implements FrameService, FrameService.Requests {
    final ClientPort port;
    volatile Runnable onRequest = () -> {};
    private final String name;

    Responder(String name) throws IOException {
      this.name = name;
      port =
          new ClientPort(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              new PortServices(List.of(), List.of(), Map.of(), Map.of()).withFrames(this));
      port.start();
    }

    String endpoint() {
      return "127.0.0.1:" + port.port();
    }

    @Override
    public String identity() {
      return name + "@1";
    }

    @Override
    public Requests open(String token, Attributes connection) {
      return this;
    }

    @Override
    public void authenticate() {}

    @Override
    public ByteBuffer handle(int type, ByteBuffer payload, FrameService.Buffers buffers) {
      onRequest.run();
      return UTF_8.encode(name);
    }
  }
}
