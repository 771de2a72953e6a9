package dev.trivet.api.port.grpc;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.Inbox;
import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.PortServices;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The test is the service of a real port, and gRPC's own client reads. */
@Timeout(60)
final class BundleTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final WatchResponse FIRST = WatchResponse.getDefaultInstance();

  private final CompletableFuture<Call> called = new CompletableFuture<>();
  private final ClientPort port =
      new ClientPort(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
          new PortServices(List.of(new HandingOver()), List.of(), Map.of(), Map.of()));
  private ManagedChannel channel;

  private record Call(ServerCallStreamObserver<WatchResponse> observer, Bundle bundle) {
    void add(WatchResponse message) {
      bundle.add(
          message.toBuilder().clearWatchId().build().toByteArray(),
          message.toBuilder().clearCancelReason().build().toByteArray());
    }
  }

  private final class HandingOver extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
      observer.onNext(FIRST);
      called.complete(
          new Call(
              (ServerCallStreamObserver<WatchResponse>) observer,
              requireNonNull(Bundle.ofThisCall())));
      return new Inbox<>();
    }
  }

  @BeforeEach
  void start() throws IOException {
    port.start();
    channel = ManagedChannelBuilder.forAddress("127.0.0.1", port.port()).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    port.close();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void messagesArriveInOrderAndBeforeTheEndWhicheverWayEachGoes(long seed) throws Exception {
    Random random = new Random(seed);
    Inbox<WatchResponse> inbox = new Inbox<>();
    var _ = WatchGrpc.newStub(channel).watch(inbox);
    Call call = called.get();
    List<WatchResponse> sent = new ArrayList<>(List.of(FIRST));

    for (int id = 0; id < 500; id++) {
      sent.add(message(id, random.nextInt(1 << random.nextInt(15))));
      if (random.nextInt(40) == 0) {
        call.observer().onNext(sent.getLast());
      } else {
        call.add(sent.getLast());
      }
    }
    call.observer().onCompleted();

    await().atMost(PATIENCE).until(inbox::isCompleted);
    assertThat(inbox.messages())
        .map(WatchResponse::hashCode)
        .isEqualTo(sent.stream().map(WatchResponse::hashCode).toList());
  }

  @Test
  void aCallWhoseBundlesAreNotReadIsNotReadyUntilTheyAre() throws Exception {
    ClientCall<WatchRequest, WatchResponse> lazy =
        channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
    lazy.start(new ClientCall.Listener<>() {}, new Metadata());
    Call call = called.get();

    // More than the largest window of gRPC's client.
    for (int id = 0; id < 1_000; id++) {
      call.add(message(id, 10_000));
    }

    assertThat(call.observer().isReady()).isFalse();
    lazy.request(Integer.MAX_VALUE);
    await().atMost(PATIENCE).until(call.observer()::isReady);
  }

  private static WatchResponse message(long id, int bytes) {
    return WatchResponse.newBuilder().setWatchId(id).setCancelReason("x".repeat(bytes)).build();
  }
}
