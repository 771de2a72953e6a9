package dev.trivet.local;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that hold on to connections and do not do their part, while another one is served. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
final class HostileClientsIT {
  private static final Duration READY = Duration.ofMinutes(3);

  /** For an answer, on a machine that is busy with what the others ask for. */
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  private static final int IDLE_CONNECTIONS = 10_000;
  private static final int HALF_REQUESTS = 200;
  private static final int LARGE_BYTES = 256 << 10;

  /** More than sockets and the node's own buffers hold: 64 MiB. */
  private static final int LARGE_WRITES = 256;

  private static final int LISTED_KEYS = 64;
  private static final int STUCK_WATCHERS = 100;

  /** Together they list 1.6 GiB, four times of what a node has for all it does. */
  private static final int LISTINGS = 100;

  private static final int LARGEST_BYTES = 1_000_000;
  private static final int LARGEST_KEYS = 30;
  private static final int LARGEST_READERS = 8;

  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

  @TempDir private static Path folder;
  private static LocalCluster cluster;
  private static TrivetClient served;

  @BeforeAll
  static void startCluster() throws IOException, InterruptedException {
    cluster = LocalCluster.at(folder, 3, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(READY);
    served = TestClients.connect(cluster.endpoints());
  }

  @AfterAll
  static void stopCluster() {
    if (served != null) {
      served.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void tenThousandConnectionsThatSayNothingTakeNothingFromOthers() throws Exception {
    List<SocketChannel> idle = new ArrayList<>();
    try {
      for (int i = 0; i < IDLE_CONNECTIONS; i++) {
        idle.add(connect(""));
      }

      assertOthersAreServed("idle");
    } finally {
      close(idle);
    }
    assertOthersAreServed("idle no more");
  }

  @Test
  void halfARequestHoldsNothingUp() throws Exception {
    List<SocketChannel> half = new ArrayList<>();
    try {
      for (int i = 0; i < HALF_REQUESTS; i++) {
        half.add(connect("POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n{"));
        half.add(connect("POST /v3/kv/put HTT"));
        half.add(connect(PREFACE));
        half.add(connect(PREFACE.substring(0, 5)));
      }

      assertOthersAreServed("half");
    } finally {
      close(half);
    }
  }

  @Test
  void aWatcherThatNeverReadsCostsTheNodeNeitherItsMemoryNorOthersTheirEvents() throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(cluster.endpoints().getFirst()).usePlaintext().build();
    ByteString key = ByteString.copyFromUtf8("never-read");
    var requests =
        WatchGrpc.newStub(channel).watch(new NeverReading<WatchRequest, WatchResponse>());
    requests.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key).setStartRevision(1))
            .build());
    ByteString value = ByteString.copyFrom(new byte[LARGE_BYTES]);
    try {
      for (int i = 0; i < LARGE_WRITES; i++) {
        var _ = served.keys().put(PutRequest.newBuilder().setKey(key).setValue(value).build());
      }

      assertOthersAreServed("beside a watcher that never reads");
      assertThat(cluster.nodes()).allMatch(NodeProcess::isRunning);
    } finally {
      channel.shutdownNow();
    }
  }

  /** Each watcher is sent several MiB at once, and all together more than a node has. */
  @ParameterizedTest
  @ValueSource(strings = {"grpc", "http"})
  void manyWatchersThatNeverReadAreDisconnectedWhileAnotherGetsItsEvents(String protocol)
      throws Exception {
    RangeRequest all = store(protocol, LISTED_KEYS, LARGE_BYTES);
    long revision =
        served.keys().get(ByteString.copyFromUtf8(protocol + "/0")).orElseThrow().getModRevision();
    WatchRequest request =
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(all.getKey())
                    .setRangeEnd(all.getRangeEnd())
                    .setStartRevision(revision))
            .build();
    String json = JsonFormat.printer().print(request);
    NodeProcess node = cluster.nodes().getFirst();
    int logStart = Files.readString(node.logFile()).length();
    List<ManagedChannel> channels = new ArrayList<>();
    List<SocketChannel> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < STUCK_WATCHERS; i++) {
        if (protocol.equals("grpc")) {
          WatchGrpc.newStub(newChannel(channels)).watch(new NeverReading<>()).onNext(request);
        } else {
          sockets.add(
              connect(
                  "POST /v3/watch HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s"
                      .formatted(json.length(), json)));
        }
      }
      await()
          .atMost(PATIENCE)
          .until(() ->
              !node.isRunning()
                  || Files.readString(node.logFile())
                      .substring(logStart)
                      .contains("do not read their responses"));

      var reader = WatchGrpc.newBlockingV2Stub(newChannel(channels)).watch();
      assertThat(reader.write(request)).isTrue();
      List<String> keys = new ArrayList<>();
      while (keys.size() < LISTED_KEYS) {
        reader
            .read()
            .getEventsList()
            .forEach(event -> keys.add(event.getKv().getKey().toStringUtf8()));
      }
      assertThat(keys).doesNotHaveDuplicates().endsWith(protocol + "/" + (LISTED_KEYS - 1));
      assertOthersAreServed("beside stuck watchers");
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      close(sockets);
    }
    assertThat(Files.readString(node.logFile())).doesNotContain("OutOfMemory");
  }

  /** The small window keeps unread messages out of this JVM. */
  private static ManagedChannel newChannel(List<ManagedChannel> channels) {
    channels.add(
        NettyChannelBuilder.forTarget(cluster.endpoints().getFirst())
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .build());
    return channels.getLast();
  }

  @Test
  void readersWhoNeverReadTheirListingsCostTheNodeNoMoreThanABufferEach() throws Exception {
    RangeRequest all = store("listed", LISTED_KEYS, LARGE_BYTES);
    List<ManagedChannel> channels = new ArrayList<>();
    try {
      for (int i = 0; i < LISTINGS; i++) {
        ManagedChannel channel =
            NettyChannelBuilder.forTarget(cluster.endpoints().getFirst()).usePlaintext().build();
        channels.add(channel);
        KVGrpc.newStub(channel).rangeStream(all, new NeverReading<>());
      }

      assertOthersAreServed("beside listings that nobody reads");
      assertThat(cluster.nodes()).allMatch(NodeProcess::isRunning);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
    assertOthersAreServed("after them");
    assertThat(Files.readString(cluster.nodes().getFirst().logFile()))
        .doesNotContain("OutOfMemory", "OutOfDirectMemory");
  }

  /** Made at once they would take more than the node's heap. */
  @Test
  void largeAnswersAskedForAtOnceAllCome() throws Exception {
    RangeRequest all = store("largest", LARGEST_KEYS, LARGEST_BYTES);
    List<ManagedChannel> channels = new ArrayList<>();
    try {
      List<ListenableFuture<RangeResponse>> answers = new ArrayList<>();
      for (int i = 0; i < LARGEST_READERS; i++) {
        ManagedChannel channel =
            NettyChannelBuilder.forTarget(cluster.endpoints().getLast())
                .usePlaintext()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
        channels.add(channel);
        answers.add(KVGrpc.newFutureStub(channel).range(all));
      }

      for (ListenableFuture<RangeResponse> answer : answers) {
        assertThat(answer.get().getKvsCount()).isEqualTo(LARGEST_KEYS);
      }
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  /** Puts keys below a folder's name; returns what asks for all of them. */
  private static RangeRequest store(String name, int keys, int bytes) {
    ByteString value = ByteString.copyFrom(new byte[bytes]);
    for (int i = 0; i < keys; i++) {
      ByteString key = ByteString.copyFromUtf8(name + "/" + i);
      var _ = served.keys().put(PutRequest.newBuilder().setKey(key).setValue(value).build());
    }
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(name + "/"))
        .setRangeEnd(ByteString.copyFromUtf8(name + "0"))
        .build();
  }

  /** Asks for no message, so that the connection's window fills. */
  private static final class NeverReading<Q, A> implements ClientResponseObserver<Q, A> {
    @Override
    public void beforeStart(ClientCallStreamObserver<Q> call) {
      call.disableAutoRequestWithInitial(0);
    }

    @Override
    public void onNext(A response) {}

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }

  private static void assertOthersAreServed(String value) {
    ByteString key = ByteString.copyFromUtf8("served");
    ByteString text = ByteString.copyFromUtf8(value);
    for (String endpoint : cluster.endpoints()) {
      try (TrivetClient one =
          TrivetClient.builder(List.of(endpoint)).deadline(PATIENCE).connect()) {
        var _ = one.keys().put(PutRequest.newBuilder().setKey(key).setValue(text).build());
        assertThat(one.keys().get(key)).isPresent();
      }
    }
  }

  private static SocketChannel connect(String said) throws IOException {
    String endpoint = cluster.endpoints().getFirst();
    int colon = endpoint.indexOf(':');
    SocketChannel channel =
        SocketChannel.open(
            new InetSocketAddress(
                endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1))));
    ByteBuffer bytes = ByteBuffer.wrap(said.getBytes(US_ASCII));
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
    return channel;
  }

  private static void close(List<SocketChannel> channels) throws IOException {
    for (SocketChannel channel : channels) {
      channel.close();
    }
  }
}
