package dev.trivet.api.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import dev.trivet.Inbox;
import dev.trivet.api.ApiCluster;
import dev.trivet.api.ApiNode;
import dev.trivet.proto.etcd.Compare;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.LeaseGrantRequest;
import dev.trivet.proto.etcd.LeaseGrantResponse;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.etcd.LeaseRevokeRequest;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RequestOp;
import dev.trivet.proto.etcd.TxnRequest;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchGrpc;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Invalid requests get a clear error, and other clients are still served. */
@Timeout(60)
@ExtendWith(ApiCluster.Shared.class)
@Tag("system")
final class BadInputTest {
  /** Tags of a field 15 that is a group. */
  private static final byte START_GROUP = 15 << 3 | 3;

  private static final byte END_GROUP = 15 << 3 | 4;

  private final ApiCluster cluster;
  private final Channel channel;
  private final KVGrpc.KVBlockingStub keys;

  BadInputTest(ApiCluster cluster) {
    this.cluster = cluster;
    channel = cluster.follower(0).channel;
    keys = KVGrpc.newBlockingStub(channel);
  }

  @AfterEach
  void othersAreServedOn() {
    var _ = keys.put(PutRequest.newBuilder().setKey(text("bad/after")).build());
    assertThat(keys.range(RangeRequest.newBuilder().setKey(text("bad/after")).build()).getCount())
        .isEqualTo(1);
  }

  @Test
  void aMalformedMessageIsRejected() {
    assertThatThrownBy(() -> raw(new byte[] {0x0a, 0x7f, 1, 2, 3}))
        .hasMessageStartingWith("INTERNAL: the request is not a valid message for this method: ");
  }

  @Test
  void aMessageOfTooManyFieldsIsRejectedBeforeItIsBuilt() {
    byte[] unknownFields = "x\1".repeat(100_000).getBytes(StandardCharsets.US_ASCII);

    assertThatThrownBy(() -> raw(unknownFields))
        .hasMessage("INVALID_ARGUMENT: etcdserver: request is too large");
  }

  @Test
  void aMessageFarAboveTheLimitIsRejected() {
    PutRequest huge =
        PutRequest.newBuilder()
            .setKey(text("bad/huge"))
            .setValue(ByteString.copyFrom(new byte[32 << 20]))
            .build();

    assertThat(codeOf(() -> keys.put(huge)))
        .isIn(Status.Code.RESOURCE_EXHAUSTED, Status.Code.CANCELLED);
  }

  @Test
  void transactionsNestedDeeplyAreRejected() {
    TxnRequest.Builder nested =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put("bad/deep")));
    for (int i = 0; i < 1_000; i++) {
      nested = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(nested));
    }
    TxnRequest request = nested.build();

    assertThatThrownBy(() -> keys.txn(request))
        .hasMessageStartingWith("INTERNAL: the request is not a valid message for this method: ");
  }

  /** In the log and between nodes a request lies deeper in other messages than it came. */
  @Test
  void whatOneNodeTakesAllCanReadHoweverDeepItIs() {
    TxnRequest nested =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(put("bad/nested")))
            .build();
    for (int depth = 1; depth < 60; depth++) {
      nested =
          TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(nested)).build();
      if (depth > 20) {
        refusedOrDone(nested);
      }
    }
    for (int depth = 70; depth < 110; depth++) {
      byte[] groups = new byte[2 * depth];
      Arrays.fill(groups, 0, depth, START_GROUP);
      Arrays.fill(groups, depth, 2 * depth, END_GROUP);
      refusedOrDone(ByteString.copyFrom(groups));
    }

    var _ = keys.put(put("bad/behind"));

    for (ApiNode node : cluster.nodes) {
      assertThat(
              KVGrpc.newBlockingStub(node.channel)
                  .range(RangeRequest.newBuilder().setKey(text("bad/behind")).build())
                  .getCount())
          .isEqualTo(1);
    }
  }

  private void refusedOrDone(TxnRequest request) {
    refusedOrDone(request, cluster.leader().channel);
    refusedOrDone(request, channel);
  }

  private static void refusedOrDone(TxnRequest request, Channel to) {
    try {
      var _ = KVGrpc.newBlockingStub(to).txn(request);
    } catch (StatusRuntimeException e) {
      assertThat(e.getStatus().getCode()).isIn(Status.Code.INVALID_ARGUMENT, Status.Code.INTERNAL);
    }
  }

  /** A put with unknown fields. */
  private void refusedOrDone(ByteString unknown) {
    byte[] request = put("bad/groups").toByteString().concat(unknown).toByteArray();
    refusedOrDone(request, cluster.leader().channel);
    refusedOrDone(request, channel);
  }

  private static void refusedOrDone(byte[] request, Channel to) {
    try {
      var _ = raw(request, to);
    } catch (StatusRuntimeException e) {
      assertThat(e.getStatus().getCode()).isEqualTo(Status.Code.INTERNAL);
    }
  }

  @Test
  void operationsOfNestedTransactionsCountOnTop() {
    // etcd's default.
    int limit = 128;
    TxnRequest.Builder inner = TxnRequest.newBuilder();
    for (int i = 0; i < limit - 1; i++) {
      inner.addSuccess(RequestOp.newBuilder().setRequestPut(put("bad/many/" + i)));
    }
    TxnRequest.Builder outer =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(inner));

    var _ = keys.txn(outer.build());
    outer.addCompare(Compare.newBuilder().setKey(text("bad/a")));
    outer.addCompare(Compare.newBuilder().setKey(text("bad/b")));

    assertThatThrownBy(() -> keys.txn(outer.build()))
        .hasMessage("INVALID_ARGUMENT: etcdserver: too many operations in txn request");
  }

  @Test
  void unknownNamesOfEnumsAreRejected() {
    assertThatThrownBy(() ->
            keys.range(
                RangeRequest.newBuilder().setKey(text("bad/e")).setSortTargetValue(9).build()))
        .hasMessage("INVALID_ARGUMENT: etcdserver: invalid sort option");
    assertThatThrownBy(() ->
            keys.range(
                RangeRequest.newBuilder().setKey(text("bad/e")).setSortOrderValue(9).build()))
        .hasMessage("INVALID_ARGUMENT: etcdserver: invalid sort option");
    assertThat(
            codeOf(() ->
                keys.txn(
                    TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(text("bad/e")).setTargetValue(9))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put("bad/e")))
                        .build())))
        .isEqualTo(Status.Code.INVALID_ARGUMENT);
  }

  @Test
  void aWatchFromBeforeTheFirstRevisionIsCancelledAndTheNextOneOfItsStreamIsServed() {
    Inbox<WatchResponse> inbox = new Inbox<>();
    StreamObserver<WatchRequest> stream = WatchGrpc.newStub(channel).watch(inbox);

    stream.onNext(watch(-1));
    stream.onNext(watch(Long.MIN_VALUE));
    stream.onNext(watch(0));

    assertThat(inbox.awaitCount(3))
        .extracting(WatchResponse::getCreated, WatchResponse::getCanceled)
        .containsExactly(tuple(true, true), tuple(true, true), tuple(true, false));
    assertThat(inbox.messages().getFirst().getCancelReason())
        .isEqualTo("etcdserver: mvcc: required revision has been compacted");
    stream.onCompleted();
  }

  private static WatchRequest watch(long startRevision) {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder()
                .setKey(text("bad/watch"))
                .setStartRevision(startRevision))
        .build();
  }

  @Test
  void aLeaseOfTooLongATimeIsRejected() {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(channel);
    LeaseGrantRequest longest = LeaseGrantRequest.newBuilder().setTTL(9_000_000_000L).build();
    LeaseGrantRequest longer = LeaseGrantRequest.newBuilder().setTTL(9_000_000_001L).build();

    LeaseGrantResponse granted = leases.leaseGrant(longest);
    var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(granted.getID()).build());

    assertThat(granted.getTTL()).isEqualTo(9_000_000_000L);
    assertThatThrownBy(() -> leases.leaseGrant(longer))
        .hasMessage("OUT_OF_RANGE: etcdserver: too large lease TTL");
  }

  @Test
  void aKeyMayBeAsLongAsARequest() {
    ByteString key = ByteString.copyFrom(new byte[1 << 20]).concat(text("k"));

    var _ = keys.put(PutRequest.newBuilder().setKey(key).setValue(text("v")).build());

    assertThat(keys.range(RangeRequest.newBuilder().setKey(key).build()).getKvs(0).getValue())
        .isEqualTo(text("v"));
  }

  private byte[] raw(byte[] request) {
    return raw(request, channel);
  }

  private static byte[] raw(byte[] request, Channel to) {
    MethodDescriptor<byte[], byte[]> method =
        MethodDescriptor.newBuilder(Raw.BYTES, Raw.BYTES)
            .setFullMethodName(KVGrpc.getPutMethod().getFullMethodName())
            .setType(MethodDescriptor.MethodType.UNARY)
            .build();
    return ClientCalls.blockingUnaryCall(to, method, CallOptions.DEFAULT, request);
  }

  private static final class Raw implements MethodDescriptor.Marshaller<byte[]> {
    static final Raw BYTES = new Raw();

    @Override
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        return ByteStreams.toByteArray(stream);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static Status.Code codeOf(Supplier<?> call) {
    try {
      var _ = call.get();
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(text(key)).build();
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
