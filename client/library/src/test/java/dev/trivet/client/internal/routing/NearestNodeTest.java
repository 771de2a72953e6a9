package dev.trivet.client.internal.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Empty;
import dev.trivet.client.SmallNode;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.GetVolumeRequest;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.log.VolumeRecord;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class NearestNodeTest {
  private static final MethodDescriptor<Empty, Empty> CHECK =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("grpc.health.v1.Health/Check")
          .build();

  @Test
  void aCallGoesToANearerNodeIfItAsksForOneUntilThatNodeFails() throws IOException {
    AtomicBoolean isBroken = new AtomicBoolean();
    try (SmallNode leader = SmallNode.with(health(200), volume("leader", new AtomicBoolean()));
        SmallNode near = SmallNode.with(health(0), volume("near", isBroken));
        TrivetClient client = TrivetClient.connect(List.of(leader.endpoint(), near.endpoint()))) {
      leader.says("a=" + leader.endpoint());
      near.says("a=" + leader.endpoint());
      CallOptions nearest = CallOptions.DEFAULT.withOption(NearestNode.WANTED, true);
      await().until(() -> server(client, CallOptions.DEFAULT).equals("leader"));

      await().atMost(Duration.ofSeconds(90)).until(() -> server(client, nearest).equals("near"));
      assertThat(server(client, CallOptions.DEFAULT)).isEqualTo("leader");

      isBroken.set(true);
      assertThatThrownBy(() -> server(client, nearest)).isInstanceOf(StatusRuntimeException.class);
      assertThat(server(client, nearest)).isEqualTo("leader");
    }
  }

  private static String server(TrivetClient client, CallOptions options) {
    return ClientCalls.blockingUnaryCall(
            client.channel(),
            VolumesGrpc.getGetVolumeMethod(),
            options,
            GetVolumeRequest.getDefaultInstance())
        .getVolume()
        .getName();
  }

  /** A health service at this distance. */
  private static BindableService health(long delayMillis) {
    Executor later = CompletableFuture.delayedExecutor(delayMillis, TimeUnit.MILLISECONDS);
    ServerCalls.UnaryMethod<Empty, Empty> check =
        (request, response) ->
            later.execute(() -> {
              response.onNext(request);
              response.onCompleted();
            });
    return () ->
        ServerServiceDefinition.builder("grpc.health.v1.Health")
            .addMethod(CHECK, ServerCalls.asyncUnaryCall(check))
            .build();
  }

  private static BindableService volume(String name, AtomicBoolean isBroken) {
    return new VolumesGrpc.VolumesImplBase() {
      @Override
      public void getVolume(GetVolumeRequest request, StreamObserver<VolumeResponse> response) {
        if (isBroken.get()) {
          response.onError(Status.INTERNAL.asException());
          return;
        }
        response.onNext(
            VolumeResponse.newBuilder().setVolume(VolumeRecord.newBuilder().setName(name)).build());
        response.onCompleted();
      }
    };
  }
}
