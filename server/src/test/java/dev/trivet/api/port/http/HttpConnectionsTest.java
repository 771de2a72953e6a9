package dev.trivet.api.port.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.port.limits.InboundLimits;
import io.grpc.Attributes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The client port's HTTP handling, on a channel without a socket. */
final class HttpConnectionsTest {
  private static final String CHUNKED = " HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";

  private final EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
  private final Recorder stream = new Recorder();

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
  }

  @Test
  void aStreamedBodyIsReadOnlyOnRequest() {
    send("POST /stream" + CHUNKED + "3\r\none\r\n");
    assertThat(stream.events).isEmpty();
    assertThat(channel.config().isAutoRead()).isFalse();

    stream.response().readOn();

    assertThat(stream.events).containsExactly("one");
    assertThat(channel.config().isAutoRead()).isTrue();
  }

  @Test
  void aMalformedChunkCancelsTheStream() {
    send("POST /stream" + CHUNKED + "zz\r\n");

    assertThat(received()).startsWith("HTTP/1.1 400");
    assertThat(stream.events).containsExactly("gone");
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aStreamedResponseToHeadHasNoBody() {
    send("HEAD /stream HTTP/1.1\r\n\r\n");

    stream.response().start("text/plain", Map.of());
    stream.response().piece(ByteString.copyFromUtf8("body"));
    stream.response().end();

    assertThat(received()).containsOnlyOnce("\r\n\r\n").endsWith("\r\n\r\n");
  }

  @Test
  void thousandsOfPipelinedRequestsAreServed() {
    send("GET /stream HTTP/1.1\r\n\r\n" + "GET /echo HTTP/1.1\r\n\r\n".repeat(2_000));
    assertThat(received()).isEmpty();

    stream.response().whole(HttpReply.text(201, ""));

    assertThat(received().lines().filter("HTTP/1.1 200 OK"::equals)).hasSize(2_000);
  }

  @Test
  void aRequestWithTwoLengthsIsTheLastOfItsConnection() {
    String lengths = "Content-Length: 30\r\nTransfer-Encoding: chunked\r\n";

    send("POST /echo HTTP/1.1\r\n" + lengths + "\r\n0\r\n\r\nGET /echo HTTP/1.1\r\n\r\n");

    assertThat(received().lines().filter(line -> line.startsWith("HTTP/1.1"))).hasSize(1);
    assertThat(channel.isOpen()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"100-continue,5,100", "100-continue,999999999,413", "other,5,417"})
  void anExpectationGetsItsResponseBeforeTheBody(String expect, int length, int status) {
    send(
        "POST /echo HTTP/1.1\r\nExpect: %s\r\nContent-Length: %d\r\n\r\n"
            .formatted(expect, length));

    assertThat(received()).startsWith("HTTP/1.1 " + status);
  }

  @Test
  void anOversizedBodyThatNeverEndsIsRejectedAndDisconnected() {
    send("POST /echo" + CHUNKED + "fffffff\r\n" + "a".repeat(InboundLimits.MAX_BODY_BYTES + 1));

    assertThat(received()).startsWith("HTTP/1.1 413");
    await().pollInSameThread().until(this::isClosed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET /ec", "GET /echo HTTP/1.1\r\n\r\n", "POST /echo" + CHUNKED})
  void anIdleClientIsDisconnected(String sent) {
    send(sent, Duration.ofMillis(200));

    await().pollInSameThread().until(this::isClosed);
  }

  @Test
  void aStreamMayBeIdle() {
    send("POST /stream" + CHUNKED, Duration.ofMillis(200));

    await().pollInSameThread().during(Duration.ofMillis(600)).until(() -> !isClosed());
  }

  private boolean isClosed() {
    channel.runPendingTasks();
    return !channel.isOpen();
  }

  private void send(String text) {
    send(text, Duration.ofHours(1));
  }

  private void send(String text, Duration idleTimeout) {
    HttpRoutes routes =
        new HttpRoutes(
            Map.of("/echo", call -> HttpReply.json(200, call.body())), Map.of("/stream", stream));
    new HttpConnections(
            new HttpDispatcher(routes, CrossOrigin.NONE, Runnable::run), 1 << 20, idleTimeout)
        .accept(channel.pipeline().firstContext(), Attributes.EMPTY);
    channel.writeInbound(Unpooled.copiedBuffer(text, US_ASCII));
  }

  private String received() {
    StringBuilder text = new StringBuilder();
    for (ByteBuf bytes = channel.readOutbound(); bytes != null; bytes = channel.readOutbound()) {
      text.append(bytes.toString(US_ASCII));
      bytes.release();
    }
    return text.toString();
  }

  private static final class Recorder implements StreamingHttpHandler, HttpListener {
    final List<String> events = new ArrayList<>();
    private @Nullable HttpResponseStream response;

    HttpResponseStream response() {
      return Objects.requireNonNull(response);
    }

    @Override
    public boolean isBodyInPieces() {
      return true;
    }

    @Override
    public HttpListener begin(HttpCall call, HttpResponseStream started) {
      response = started;
      return this;
    }

    @Override
    public void onPiece(ByteString piece) {
      events.add(piece.toStringUtf8());
    }

    @Override
    public void onBodyEnd() {
      events.add("end");
    }

    @Override
    public void onWritable() {}

    @Override
    public void onGone() {
      events.add("gone");
    }
  }
}
