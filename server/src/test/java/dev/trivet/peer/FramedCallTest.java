package dev.trivet.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.peer.frames.MessageStream;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.PeersGrpc;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stream of entries between two peer ports. The serving node sends each message back. */
@SuppressWarnings("NullAway.Init") // Each test starts its own server and caller.
final class FramedCallTest {
  private static final String CLUSTER = "00000000000000c1";
  private static final PeerTrust TRUST = PeerTrust.of(ClusterSecret.of("this cluster's secret"));

  private final Echo echo = new Echo();
  private final Caller caller = new Caller();
  private PeerServer server;
  private PeerChannels channels;

  @AfterEach
  void close() {
    echo.mayRead.countDown();
    channels.close();
    server.close();
  }

  @Test
  void messagesOfAnySizeArriveWholeAndInOrder() throws Exception {
    echoAllSizes(TRUST);
  }

  @Test
  @Tag("system")
  void theyDoWithTlsToo(@TempDir Path home) throws Exception {
    echoAllSizes(withTls(home));
  }

  private void echoAllSizes(PeerTrust trust) throws Exception {
    serve(trust, true);
    StreamObserver<AppendFrame> requests = call(trust);
    echo.mayRead.countDown();
    List<AppendFrame> sent = new ArrayList<>();

    for (int bytes : new int[] {0, 1, 9 << 20, 7, (256 << 10) - 4, 8_180, 20_470, 300_000, 2}) {
      sent.add(message(bytes));
      requests.onNext(sent.getLast());
    }
    await().until(() -> caller.responses.size() == sent.size());
    requests.onCompleted();

    assertThat(caller.end().isOk()).isTrue();
    assertThat(List.copyOf(caller.responses).equals(sent)).isTrue();
    assertThat(echo.thread).isEqualTo("frames");
  }

  @Test
  void aNodeThatDoesNotReadBlocksNoSenderAndGetsEverythingLater() throws Exception {
    serve(TRUST, true);
    StreamObserver<AppendFrame> requests = call(TRUST);
    await().until(() -> caller.readyCalls.get() == 1);

    for (int i = 0; i < 24; i++) {
      requests.onNext(message(1 << 20));
    }
    assertThat(caller.stream.isReady()).isFalse();
    echo.mayRead.countDown();

    await().until(() -> caller.responses.size() == 24 && caller.readyCalls.get() > 1);
    assertThat(caller.stream.isReady()).isTrue();
  }

  @Test
  void theBacklogForANodeThatDoesNotReadHasALimit() throws Exception {
    serve(TRUST, true);
    StreamObserver<AppendFrame> requests = call(TRUST);
    await().until(() -> caller.readyCalls.get() == 1);

    for (int i = 0; i < 80; i++) {
      requests.onNext(message(1 << 20));
    }

    assertThat(caller.end().getDescription()).contains("does not read");
  }

  @Test
  void aMessageAboveTheLimitEndsTheStreamWithAnUnknownOutcome() throws Exception {
    serve(TRUST, true);
    echo.mayRead.countDown();

    call(TRUST).onNext(message(MessageStream.MAX_MESSAGE_BYTES));

    assertThat(caller.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(caller.rejection).isNull();
    assertThat(echo.thread).isEmpty();
  }

  @Test
  void aNodeWithoutFramedStreamsGetsTheCallThroughGrpc() throws Exception {
    serve(TRUST, false);
    echo.mayRead.countDown();

    call(TRUST).onNext(message(5));

    await().until(() -> caller.responses.size() == 1 && caller.stream.isReady());
    assertThat(echo.thread).startsWith("network");
  }

  @Test
  void aCallerWithAnotherSecretIsRejected() throws Exception {
    serve(TRUST, true);

    call(PeerTrust.of(ClusterSecret.of("another cluster's secret"))).onNext(message(5));

    assertThat(caller.end().isOk()).isFalse();
    assertThat(caller.rejection).returns(ErrorCode.WRONG_CLUSTER, TrivetException::code);
    assertThat(echo.thread).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"call", "context", "channels", "server"})
  void bothEndsLearnThatTheStreamHasEnded(String ended) throws Exception {
    serve(TRUST, true);
    echo.mayRead.countDown();
    try (Context.CancellableContext context = Context.ROOT.withCancellation()) {
      context.call(() -> call(TRUST)).onNext(message(5));
      await().until(() -> caller.responses.size() == 1);

      switch (ended) {
        case "call" -> caller.stream.cancel("enough", null);
        case "context" -> context.cancel(null);
        case "channels" -> channels.close();
        default -> server.close();
      }

      assertThat(caller.end().getCode())
          .isEqualTo(ended.equals("server") ? Status.Code.UNAVAILABLE : Status.Code.CANCELLED);
      await().until(() -> echo.isBroken);
    }
  }

  /** Only the services for members have framed streams. */
  private void serve(PeerTrust trust, boolean hasStreams) throws IOException {
    List<BindableService> services = List.of(echo);
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            trust,
            CLUSTER,
            member(2, 1),
            hasStreams ? services : List.of(),
            hasStreams ? List.of() : services,
            NoFrames.BUT_STREAMS);
  }

  private StreamObserver<AppendFrame> call(PeerTrust trust) {
    channels = new PeerChannels(trust, CLUSTER, member(1, 1), List.of());
    return PeersGrpc.newStub(channels.channel(member(2, server.port())))
        .withExecutor(MoreExecutors.directExecutor())
        .append(caller);
  }

  private static Member member(int number, int port) {
    String address = "127.0.0.1:" + port;
    return new Member(
        "n" + number, "%016x".formatted(number), address, address, address, Member.Role.VOTER);
  }

  private static PeerTrust withTls(Path home) throws Exception {
    TestCertificates own = new TestCertificates(home, "ca").sign("node");
    TlsFiles files = new TlsFiles(own.certificate("node"), own.key("node"), own.authority());
    return new PeerTrust(TRUST.secret(), Certificates.read(files, InstantSource.system()));
  }

  private static AppendFrame message(int bytes) {
    byte[] content = new byte[bytes];
    new Random(bytes).nextBytes(content);
    return AppendFrame.newBuilder().setContent(ByteString.copyFrom(content)).build();
  }

  private static final class Echo extends PeersGrpc.PeersImplBase {
    final CountDownLatch mayRead = new CountDownLatch(1);

    /** Empty until a message has arrived. */
    volatile String thread = "";

    volatile boolean isBroken;

    @Override
    public StreamObserver<AppendFrame> append(StreamObserver<AppendFrame> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(AppendFrame message) {
          thread = Thread.currentThread().getName();
          Uninterruptibles.awaitUninterruptibly(mayRead);
          responses.onNext(message);
        }

        @Override
        public void onError(Throwable failure) {
          isBroken = true;
        }

        @Override
        public void onCompleted() {
          responses.onCompleted();
        }
      };
    }
  }

  private static final class Caller implements ClientResponseObserver<AppendFrame, AppendFrame> {
    final Queue<AppendFrame> responses = new ConcurrentLinkedQueue<>();
    final AtomicInteger readyCalls = new AtomicInteger();
    final CompletableFuture<Status> ended = new CompletableFuture<>();
    volatile ClientCallStreamObserver<AppendFrame> stream;
    volatile @Nullable TrivetException rejection;

    Status end() throws Exception {
      return ended.get(1, TimeUnit.MINUTES);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<AppendFrame> requests) {
      stream = requests;
      requests.setOnReadyHandler(readyCalls::incrementAndGet);
    }

    @Override
    public void onNext(AppendFrame response) {
      responses.add(response);
    }

    @Override
    public void onError(Throwable failure) {
      rejection = PeerErrors.thrownThere(failure);
      ended.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      ended.complete(Status.OK);
    }
  }
}
