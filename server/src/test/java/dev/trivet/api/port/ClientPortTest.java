package dev.trivet.api.port;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.NotServingHandler;
import dev.trivet.api.edge.Statuses;
import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpListener;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.api.port.http.HttpResponseStream;
import dev.trivet.api.port.http.StreamingHttpHandler;
import dev.trivet.errors.ErrorCode;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class ClientPortTest {
  private static final int LARGE_BYTES = 1 << 20;
  private static final String LARGE = "a".repeat(LARGE_BYTES);

  private final AtomicInteger largeAnswers = new AtomicInteger();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ClientPort port =
      new ClientPort(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
          new PortServices(
              List.of(new HealthStatusManager().getHealthService()),
              List.of(),
              Map.of(
                  "/echo/", ClientPortTest::echo,
                  "/echo/deep/", call -> HttpReply.text(200, "deep"),
                  "/large",
                      call -> {
                        largeAnswers.incrementAndGet();
                        return HttpReply.text(200, LARGE);
                      },
                  "/refuse",
                      call -> {
                        throw ErrorCode.BUCKET_NOT_EMPTY.exception("2 objects, allowed 0");
                      },
                  "/bug",
                      call -> {
                        throw new IllegalStateException("secret");
                      }),
              Map.of("/pieces", new InPieces())));

  /** Echoes the body once all its chunks have arrived. */
  private static final class InPieces implements StreamingHttpHandler {
    @Override
    public boolean isBodyInPieces() {
      return true;
    }

    @Override
    public HttpListener begin(HttpCall call, HttpResponseStream httpResponseStream) {
      httpResponseStream.readOn();
      return new HttpListener() {
        private ByteString heard = ByteString.EMPTY;

        @Override
        public void onPiece(ByteString piece) {
          heard = heard.concat(piece);
          httpResponseStream.readOn();
        }

        @Override
        public void onBodyEnd() {
          httpResponseStream.whole(HttpReply.text(200, heard.toStringUtf8()));
        }

        @Override
        public void onWritable() {}

        @Override
        public void onGone() {}
      };
    }
  }

  private static HttpReply echo(HttpCall call) {
    return HttpReply.text(
        200,
        String.join(" ", call.method(), call.path(), call.query(), call.body().toStringUtf8())
            + (Thread.currentThread().isVirtual() ? " virtual" : " platform"));
  }

  @BeforeEach
  void start() throws IOException {
    port.start();
  }

  @AfterEach
  void stop() {
    http.close();
    port.close();
  }

  @Test
  void aCallOfANodeThatServesNothingYetIsSentElsewhereWithTheReason() throws Exception {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (ClientPort closed =
        new ClientPort(
            address, null, new NotServingHandler(() -> "is waiting to join"), Map.of())) {
      closed.start();
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", closed.port()).usePlaintext().build();
      try {
        var calls = HealthGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS);

        assertThatThrownBy(() -> calls.check(HealthCheckRequest.getDefaultInstance()))
            .isInstanceOfSatisfying(
                StatusRuntimeException.class,
                refusal -> {
                  Metadata trailers = requireNonNull(refusal.getTrailers());
                  assertThat(refusal.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
                  assertThat(trailers.get(Statuses.ERROR_NAME)).isEqualTo("NO_LEADER");
                  assertThat(trailers.get(Statuses.MESSAGE))
                      .isEqualTo("is waiting to join".getBytes(UTF_8));
                });
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void grpcAndHttpShareThePort() throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port.port()).usePlaintext().build();
    try {
      for (int round = 0; round < 3; round++) {
        ServingStatus status =
            HealthGrpc.newBlockingStub(channel)
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .check(HealthCheckRequest.getDefaultInstance())
                .getStatus();
        HttpResponse<String> reply = post("/echo/x?a=b", "body");

        assertThat(status).isEqualTo(ServingStatus.SERVING);
        assertThat(reply.body()).isEqualTo("POST /echo/x a=b body virtual");
      }
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void aClientThatOffersAnHttp2UpgradeIsServedInHttp1() throws Exception {
    try (HttpClient upgrading = HttpClient.newHttpClient()) {
      HttpResponse<String> reply =
          upgrading.send(HttpRequest.newBuilder(uri("/echo/x")).build(), BodyHandlers.ofString());

      assertThat(reply.statusCode()).isEqualTo(200);
      assertThat(reply.version()).isEqualTo(HttpClient.Version.HTTP_1_1);
    }
  }

  @Test
  void theLongestPrefixMatchesAndAnUnknownPathIsNotFound() throws Exception {
    assertThat(post("/echo/deep/x", "").body()).isEqualTo("deep");
    assertThat(post("/nowhere", "").statusCode()).isEqualTo(404);
  }

  @Test
  void aBodyAboveTheLimitIsRejectedAndOneAtTheLimitIsNot() throws Exception {
    assertThat(post("/echo/x", "a".repeat(ClientPort.MAX_BODY_BYTES)).statusCode()).isEqualTo(200);
    assertThat(post("/echo/x", "a".repeat(ClientPort.MAX_BODY_BYTES + 1)).statusCode())
        .isEqualTo(413);
  }

  @Test
  void bodiesThatNeverEndLeaveRoomForSmallOnesAndGiveTheirsBack() throws Exception {
    List<Socket> sockets = new ArrayList<>();
    byte[] half = new byte[ClientPort.MAX_BODY_BYTES / 2];
    try {
      for (int i = 0; i < 20; i++) {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port());
        sockets.add(socket);
        socket
            .getOutputStream()
            .write(
                "POST /echo/x HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n"
                    .formatted(2 * half.length)
                    .getBytes(US_ASCII));
        socket.getOutputStream().write(half);
      }
      // Clients beyond the budget are disconnected.
      await().until(() -> sockets.stream().anyMatch(ClientPortTest::isCutOff));

      assertThat(post("/echo/x", "small").statusCode()).isEqualTo(200);
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
    await()
        .ignoreExceptions()
        .until(() -> post("/echo/x", "a".repeat(ClientPort.MAX_BODY_BYTES)).statusCode() == 200);
  }

  private static boolean isCutOff(Socket socket) {
    try {
      socket.setSoTimeout(1);
      return socket.getInputStream().read() < 0;
    } catch (SocketTimeoutException _) {
      return false;
    } catch (IOException _) {
      return true;
    }
  }

  @Test
  void aThrownErrorGetsTheStatusOfItsCode() throws Exception {
    HttpResponse<String> refused = post("/refuse", "");
    HttpResponse<String> bug = post("/bug", "");

    assertThat(refused.statusCode()).isEqualTo(ErrorCode.BUCKET_NOT_EMPTY.httpStatus());
    assertThat(refused.body()).isEqualTo("2 objects, allowed 0\n");
    assertThat(bug.statusCode()).isEqualTo(500);
    assertThat(bug.body()).doesNotContain("secret");
  }

  @Test
  void pipelinedRequestsAreServedInOrder() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
      String requests =
          String.join(
              "\r\n",
              "GET /echo/1 HTTP/1.1\r\nHost: x\r\n",
              "GET /nowhere HTTP/1.1\r\nHost: x\r\n",
              "GET /echo/3 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
      socket.getOutputStream().write(requests.getBytes(US_ASCII));

      String answers = new String(socket.getInputStream().readAllBytes(), UTF_8);

      assertThat(answers).containsSubsequence("/echo/1", "404", "/echo/3");
      assertThat(answers.split("HTTP/1.1 ", -1)).hasSize(4);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"/echo/x", "/pieces"})
  void anOversizedBodyIsRejectedAndTheConnectionStaysUsable(String next) throws Exception {
    String head = "POST %s HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n";
    int tooLong = 2 * ClientPort.MAX_BODY_BYTES;
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
      socket.setSoTimeout(30_000);
      socket.getOutputStream().write(head.formatted("/echo/x", tooLong).getBytes(US_ASCII));
      socket.getOutputStream().write(new byte[tooLong]);
      socket.getOutputStream().write((head.formatted(next, 4) + "body").getBytes(US_ASCII));

      assertThat(
              new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8))
                  .lines()
                  .filter(line -> line.startsWith("HTTP/1.1 "))
                  .limit(2))
          .containsExactly("HTTP/1.1 413 Request Entity Too Large", "HTTP/1.1 200 OK");
    }
  }

  @Test
  void keepAliveIsConfirmedToAnHttp10Client() throws Exception {
    String request = "GET /echo/x HTTP/1.0\r\nConnection: keep-alive\r\n\r\n";
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
      socket.getOutputStream().write(request.getBytes(US_ASCII));

      assertThat(
              new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8))
                  .lines()
                  .takeWhile(line -> !line.isEmpty()))
          .contains("connection: keep-alive");
    }
  }

  @Test
  void unreadResponsesAreLimitedToTheSocketBuffers() throws Exception {
    int requests = 200;
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
      socket
          .getOutputStream()
          .write("GET /large HTTP/1.1\r\nHost: x\r\n\r\n".repeat(requests).getBytes(US_ASCII));

      // Other requests are interleaved with those of that connection.
      for (int i = 0; i < requests; i++) {
        assertThat(post("/echo/x", "").statusCode()).isEqualTo(200);
      }

      // What was made lies in buffers of the system, which has some megabytes.
      assertThat(largeAnswers).hasPositiveValue().hasValueLessThan(requests / 2);
    }
  }

  @Test
  void anUnknownProtocolIsRejected() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
      socket.getOutputStream().write("PRI and then not\r\n\r\n".getBytes(US_ASCII));

      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).contains(" 400 ");
    }
  }

  @Test
  void afterCloseThePortIsFree() throws Exception {
    int before = port.port();

    port.close();

    assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), before).close())
        .isInstanceOf(IOException.class);
  }

  private HttpResponse<String> post(String path, String body) throws Exception {
    return http.send(
        HttpRequest.newBuilder(uri(path)).POST(BodyPublishers.ofString(body)).build(),
        BodyHandlers.ofString());
  }

  private URI uri(String path) {
    return URI.create("http://127.0.0.1:" + port.port() + path);
  }
}
