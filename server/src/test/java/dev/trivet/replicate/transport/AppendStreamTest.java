package dev.trivet.replicate.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.replicate.server.Cluster;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class AppendStreamTest {
  private final List<String> events = new CopyOnWriteArrayList<>();
  private Runnable whileSending = () -> {};
  private Consumer<AppendFrame> responses = _ -> {};

  @Test
  void unansweredMessagesAreLimitedInBytes() {
    AppendStream stream = open();
    for (long call = 1; call <= 4; call++) {
      assertThat(stream.hasRoom()).isTrue();
      stream.send(request(call, 4 << 20));
    }
    assertThat(stream.hasRoom()).isFalse();

    respondTo(2);

    assertThat(stream.hasRoom()).isTrue();
  }

  @Test
  void unansweredHeartbeatsAreLimitedAndTakeRoomFromEntries() {
    AppendStream stream = open();
    long call = 0;
    while (stream.hasRoomForHeartbeat() && call < 1000) {
      stream.send(request(++call, 0).toBuilder().clearEntries().build());
    }
    assertThat(call).isEqualTo(32);
    while (stream.hasRoom()) {
      stream.send(request(++call, 1));
    }
    assertThat(call).isEqualTo(64);

    respondTo(40);
    assertThat(stream.hasRoomForHeartbeat()).isFalse();
    respondTo(1);
    assertThat(stream.hasRoomForHeartbeat()).isTrue();
    assertThat(stream.pending()).isEqualTo(62);
  }

  @Test
  void aCallIsNotCancelledWhileAnotherThreadSendsOnIt() throws InterruptedException {
    AppendStream stream = open();
    Thread canceller = Thread.ofPlatform().unstarted(() -> stream.cancel("the log differs"));
    whileSending =
        () -> {
          canceller.start();
          await()
              .atMost(Cluster.PATIENCE)
              .until(() -> canceller.getState() == Thread.State.BLOCKED || !canceller.isAlive());
        };

    stream.send(request(1, 1));

    canceller.join();
    assertThat(events).containsExactly("sent", "cancelled");
  }

  private void respondTo(long call) {
    var reply =
        AppendEntriesReplyProto.newBuilder()
            .setServerReply(RaftRpcReplyProto.newBuilder().setCallId(call));
    responses.accept(
        AppendFrame.newBuilder()
            .setContent(com.google.protobuf.ByteString.copyFrom(reply.build().toByteArray()))
            .build());
  }

  private static AppendEntriesRequestProto request(long call, int bytes) {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(RaftRpcRequestProto.newBuilder().setCallId(call))
        .addEntries(
            LogEntryProto.newBuilder()
                .setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFrom(new byte[bytes]))))
        .build();
  }

  private AppendStream open() {
    Channel channel =
        new Channel() {
          @Override
          public <Q, A> ClientCall<Q, A> newCall(
              MethodDescriptor<Q, A> method, CallOptions options) {
            return new Call<>(method);
          }

          @Override
          public String authority() {
            return "follower";
          }
        };
    return AppendStream.open(channel, (_, _) -> {}, () -> {});
  }

  private final class Call<Q, A> extends ClientCall<Q, A> {
    private final MethodDescriptor<Q, A> method;

    Call(MethodDescriptor<Q, A> method) {
      this.method = method;
    }

    @Override
    public void start(Listener<A> listener, Metadata headers) {
      responses =
          frame -> listener.onMessage(method.parseResponse(frame.toByteString().newInput()));
    }

    @Override
    public void sendMessage(Q message) {
      whileSending.run();
      events.add("sent");
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      events.add("cancelled");
    }

    @Override
    public void request(int count) {}

    @Override
    public void halfClose() {}
  }
}
