package dev.trivet.api.edge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.api.ApiCluster;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.CreateBucketRequest;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.api.DeleteBucketRequest;
import dev.trivet.proto.api.DeleteVolumeRequest;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.etcd.AuthGrpc;
import dev.trivet.proto.etcd.AuthUserAddRequest;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.log.RequestId;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What becomes of writes that come a second time with the number of the first. */
@Timeout(60)
@ExtendWith(ApiCluster.Shared.class)
final class RequestIdsTest {
  private static final String NAME = "comes-twice";
  private static final long LEASE = 7_001;

  private final ApiCluster cluster;
  private final Channel channel;
  private long sequence;

  RequestIdsTest(ApiCluster cluster) {
    this.cluster = cluster;
    channel = cluster.follower(0).channel;
  }

  /** Without its request id, each of these except the put would be rejected the second time. */
  @Test
  void aRetriedWriteGetsItsOriginalResponse() {
    sendTwice(
        VolumesGrpc.getCreateVolumeMethod(),
        CreateVolumeRequest.newBuilder().setName(NAME).build());
    sendTwice(
        VolumesGrpc.getDeleteVolumeMethod(),
        DeleteVolumeRequest.newBuilder().setName(NAME).build());
    sendTwice(
        BlobsGrpc.getCreateBucketMethod(),
        CreateBucketRequest.newBuilder().setBucket(NAME).build());
    sendTwice(
        BlobsGrpc.getDeleteBucketMethod(),
        DeleteBucketRequest.newBuilder().setBucket(NAME).build());
    sendTwice(
        LeaseGrpc.getLeaseGrantMethod(),
        LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(600).build());
    sendTwice(
        LeaseGrpc.getLeaseRevokeMethod(), LeaseRevokeRequest.newBuilder().setID(LEASE).build());
    PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(NAME)).build();
    long revision = sendTwice(KVGrpc.getPutMethod(), put).getHeader().getRevision();
    var _ =
        sendTwice(
            KVGrpc.getCompactMethod(),
            CompactionRequest.newBuilder().setRevision(revision).build());
  }

  @Test
  void aRequestIdIsRejectedWhereTheCallWouldBeAppliedTwice() {
    sequence++;
    AuthUserAddRequest add =
        AuthUserAddRequest.newBuilder().setName(NAME).setPassword("secret").build();

    assertThatThrownBy(() -> cluster.whenLed(() -> send(AuthGrpc.getUserAddMethod(), add)))
        .hasMessageContaining("trivet-request-bin is no id");
  }

  private <Q, A> A sendTwice(MethodDescriptor<Q, A> method, Q request) {
    sequence++;
    A first = cluster.whenLed(() -> send(method, request));
    A second = cluster.whenLed(() -> send(method, request));
    assertThat(second).as(method.getFullMethodName()).isEqualTo(first);
    return first;
  }

  private <Q, A> A send(MethodDescriptor<Q, A> method, Q request) {
    RequestId id =
        RequestId.newBuilder()
            .setClient(ByteString.copyFromUtf8("RequestIdsTest.."))
            .setSequence(sequence)
            .build();
    Metadata headers = new Metadata();
    headers.put(RequestIds.REQUEST, id.toByteArray());
    return ClientCalls.blockingUnaryCall(
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
        method,
        CallOptions.DEFAULT,
        request);
  }
}
