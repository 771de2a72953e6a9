package dev.trivet.api.port.limits;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.PortServices;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.PutResponse;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Clients that do not read their responses. */
@Timeout(60)
final class ResponseBackpressureTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /** More than HTTP/2 flow control lets a server send to a client that does not read. */
  private static final int ANSWER_BYTES = 3 << 20;

  private static final int LIMIT_BYTES = 10 << 20;
  private static final ByteString LARGE = ByteString.copyFrom(new byte[ANSWER_BYTES]);

  /** More than the kernel buffers for a client that does not read. */
  private static final ByteString HUGE = ByteString.copyFrom(new byte[2 * LIMIT_BYTES - 1]);

  private final AtomicInteger served = new AtomicInteger();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final ClientPort port =
      new ClientPort(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
          new PortServices(
              List.of(new LargeAnswers()),
              List.of(),
              Map.of("/large", _ -> new HttpReply(200, "text/plain", HUGE)),
              Map.of()),
          new ResponseBackpressure(
              LIMIT_BYTES, 2 * LIMIT_BYTES, Set.of(KVGrpc.getRangeMethod().getFullMethodName())));

  /** Returns a large response to every call. A range's limit multiplies the size. */
  private final class LargeAnswers extends KVGrpc.KVImplBase {
    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
      KeyValue large = KeyValue.newBuilder().setValue(LARGE).build();
      int count = (int) Math.max(1, request.getLimit());
      observer.onNext(
          RangeResponse.newBuilder().addAllKvs(Collections.nCopies(count, large)).build());
      observer.onCompleted();
      served.incrementAndGet();
    }

    @Override
    public void put(PutRequest request, StreamObserver<PutResponse> observer) {
      served.incrementAndGet();
      observer.onNext(
          PutResponse.newBuilder().setPrevKv(KeyValue.newBuilder().setValue(LARGE)).build());
      observer.onCompleted();
    }
  }

  @BeforeEach
  void start() throws IOException {
    port.start();
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    port.close();
  }

  @Test
  void aClientThatDoesNotReadIsRejectedUntilItReadsAgain() {
    ManagedChannel lazy = channel();
    List<Pending> calls = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      calls.add(new Pending(lazy, KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance()));
    }

    await().atMost(PATIENCE).until(() -> calls.stream().filter(Pending::isRefused).count() >= 37);
    assertThat(calls.stream().filter(each -> !each.isOver()).count()).isBetween(1L, 3L);
    assertThat(KVGrpc.newBlockingStub(channel()).range(RangeRequest.getDefaultInstance()))
        .as("another connection")
        .isNotNull();
    assertThat(new Pending(lazy, KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance()))
        .satisfies(late -> await().atMost(PATIENCE).until(late::isRefused));

    calls.forEach(Pending::read);
    await().atMost(PATIENCE).until(() -> calls.stream().allMatch(Pending::isOver));
    await()
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(() ->
            KVGrpc.newBlockingStub(lazy).range(RangeRequest.getDefaultInstance()).getKvsCount()
                == 1);
  }

  @Test
  void oneResponseBeyondTheLimitDoesNotBlockTheClientsOtherCalls() {
    ManagedChannel channel = channel();
    RangeRequest request = RangeRequest.newBuilder().setLimit(5).build();
    assertThat(request.getLimit() * ANSWER_BYTES).isGreaterThan(LIMIT_BYTES);
    Pending large = new Pending(channel, KVGrpc.getRangeMethod(), request);
    await().atMost(PATIENCE).until(() -> served.get() == 1);

    PutResponse written =
        KVGrpc.newBlockingStub(channel)
            .withDeadlineAfter(PATIENCE)
            .put(PutRequest.getDefaultInstance());

    assertThat(written.hasPrevKv()).isTrue();
    assertThat(large.isOver()).isFalse();
  }

  @Test
  void aDisconnectReleasesTheUnreadResponses() {
    for (int round = 0; round < 4; round++) {
      ManagedChannel lazy = channel();
      List<Pending> calls = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        calls.add(new Pending(lazy, KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance()));
      }
      await().atMost(PATIENCE).until(() -> calls.stream().anyMatch(Pending::isRefused));
      lazy.shutdownNow();
    }

    // Four times what one connection may leave waiting is more than all may together.
    await()
        .atMost(PATIENCE)
        .ignoreExceptions()
        .until(() ->
            KVGrpc.newBlockingStub(channel()).range(RangeRequest.getDefaultInstance()).getKvsCount()
                == 1);
  }

  @Test
  void anHttpResponseIsRejectedWhileAnUnreadOneUsesTheBudget() throws Exception {
    URI large = URI.create("http://127.0.0.1:" + port.port() + "/large");
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest request = HttpRequest.newBuilder(large).build();
      try (Socket lazy = new Socket(InetAddress.getLoopbackAddress(), port.port())) {
        lazy.getOutputStream().write("GET /large HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(US_ASCII));
        assertThat(lazy.getInputStream().read()).isEqualTo('H');

        HttpResponse<String> refused = http.send(request, BodyHandlers.ofString());

        assertThat(refused.statusCode()).isEqualTo(503);
        assertThat(refused.body()).contains("too many unread responses are buffered");
      }
      await()
          .atMost(PATIENCE)
          .until(() -> http.send(request, BodyHandlers.discarding()).statusCode() == 200);
    }
  }

  @Test
  void aWriteWhoseResponseCannotWaitMayHaveBeenApplied() {
    ManagedChannel lazy = channel();
    List<Pending> reads = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      reads.add(new Pending(lazy, KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance()));
    }
    await().atMost(PATIENCE).until(() -> served.get() == 3);

    Pending write = new Pending(lazy, KVGrpc.getPutMethod(), PutRequest.getDefaultInstance());

    await().atMost(PATIENCE).until(write::isOver);
    assertThat(String.valueOf(write.end.get())).contains("UNAVAILABLE", "request timed out");
    assertThat(served.get()).isEqualTo(4);
    assertThat(reads).noneMatch(Pending::isOver);
  }

  private ManagedChannel channel() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port.port())
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .build();
    channels.add(channel);
    return channel;
  }

  /** A call whose response is not read. */
  private static final class Pending {
    final AtomicReference<@Nullable Status> end = new AtomicReference<>();
    private final ClientCall<?, ?> call;

    <Q, A> Pending(ManagedChannel channel, MethodDescriptor<Q, A> method, Q request) {
      ClientCall<Q, A> begun = channel.newCall(method, CallOptions.DEFAULT);
      begun.start(
          new ClientCall.Listener<>() {
            @Override
            public void onClose(Status status, Metadata trailers) {
              end.set(status);
            }
          },
          new Metadata());
      begun.sendMessage(request);
      begun.halfClose();
      call = begun;
    }

    void read() {
      call.request(2);
    }

    boolean isOver() {
      return end.get() != null;
    }

    boolean isRefused() {
      Status status = end.get();
      return status != null && status.getCode() == Status.Code.RESOURCE_EXHAUSTED;
    }
  }
}
