package dev.trivet.api.s3.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.s3.errors.S3Exception;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class HttpServerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final HttpLimits IMPATIENT = new HttpLimits(10, Duration.ofMillis(300));
  private static final long HUGE = 1L << 30;

  /** More than the kernel's socket buffers and the server's own hold together. */
  private static final long BUFFERED_AT_MOST = 64 << 20;

  private final List<HttpServer> servers = new ArrayList<>();

  @AfterEach
  void stopServers() {
    servers.forEach(HttpServer::close);
  }

  @Test
  void pipelinedRequestsAreServedInOrderEvenAfterAHalfClose() throws IOException {
    try (RawConnection client =
        new RawConnection(serve(HttpLimits.DEFAULT, HttpServerTest::echo))) {
      client
          .send(
              "PUT /a HTTP/1.1\r\nContent-Length: 3\r\n\r\none"
                  + "PUT /b HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nt\r\n2\r\nwo\r\n0\r\n\r\n"
                  + "GET /c HTTP/1.1\r\n\r\n")
          .shutdownOutput();

      assertThat(List.of(client.read().body(), client.read().body(), client.read().body()))
          .containsExactly("/a one", "/b two", "/c ");
      assertThat(client.isClosedByServer()).isTrue();
    }
  }

  @Test
  void aStalledBodyTimesOut() throws IOException {
    try (RawConnection client = new RawConnection(serve(IMPATIENT, HttpServerTest::echo))) {
      client.sendHead("PUT /a", 10).send("half");

      assertThat(client.read().body()).isEqualTo("RequestTimeout");
      assertThat(client.isClosedByServer()).isTrue();
    }
  }

  @Test
  void anUnfinishedHeadTimesOut() throws IOException {
    try (RawConnection client = new RawConnection(serve(IMPATIENT, HttpServerTest::echo))) {
      assertThat(client.send("GET / HTTP/1.1\r\nHost").isClosedByServer()).isTrue();
    }
  }

  @Test
  void connectionsBeyondTheLimitAreClosed() throws IOException {
    int port = serve(new HttpLimits(1, Duration.ofHours(1)), HttpServerTest::echo);
    try (RawConnection first = new RawConnection(port)) {
      assertThat(first.sendHead("GET /a", 0).read().status()).isEqualTo(200);

      try (RawConnection second = new RawConnection(port)) {
        assertThat(second.isClosedByServer()).isTrue();
      }
    }
  }

  @Test
  void aClientThatDoesNotReadBlocksTheWriterUntilItIsDisconnected() throws IOException {
    CompletableFuture<Long> written = new CompletableFuture<>();
    ByteString piece = ByteString.copyFrom(new byte[64 << 10]);
    int port =
        serve(
            IMPATIENT,
            exchange -> {
              long count = 0;
              try {
                exchange.begin(200, HUGE);
                for (; count < HUGE; count += piece.size()) {
                  exchange.write(piece);
                }
              } catch (S3Exception _) {
                written.complete(count);
              }
            });

    try (RawConnection client = new RawConnection(port)) {
      client.sendHead("GET /a", 0);

      assertThat(written).succeedsWithin(TIMEOUT).matches(count -> count < BUFFERED_AT_MOST);
    }
  }

  @Test
  void aHandlerThatDoesNotReadBlocksTheSender() throws IOException {
    CompletableFuture<Void> release = new CompletableFuture<>();
    int port = serve(HttpLimits.DEFAULT, _ -> release.join());
    ByteBuffer piece = ByteBuffer.allocate(1 << 20);
    AtomicLong sent = new AtomicLong();

    try (SocketChannel client =
        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))) {
      client.write(
          StandardCharsets.US_ASCII.encode(
              "PUT /a HTTP/1.1\r\nContent-Length: " + HUGE + "\r\n\r\n"));
      client.configureBlocking(false);

      await()
          .during(Duration.ofMillis(500))
          .pollInterval(Duration.ofMillis(5))
          .atMost(TIMEOUT)
          .until(() -> sent.get() == sent.addAndGet(client.write(piece.clear())));
      assertThat(sent.get()).isLessThan(BUFFERED_AT_MOST);
    } finally {
      release.complete(null);
    }
  }

  private int serve(HttpLimits limits, Consumer<Exchange> handler) throws IOException {
    HttpServer server = new HttpServer(null, limits, handler);
    servers.add(server);
    return server.start(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  private static void echo(Exchange exchange) {
    try {
      ByteString body = ByteString.readFrom(exchange.body());
      exchange.respond(200, ByteString.copyFromUtf8(exchange.uri() + " ").concat(body));
    } catch (S3Exception e) {
      exchange.respond(e.error().status(), ByteString.copyFromUtf8(e.error().code()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
