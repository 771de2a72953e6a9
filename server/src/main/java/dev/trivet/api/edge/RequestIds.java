package dev.trivet.api.edge;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.ObjectsGrpc;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.LeaseGrpc;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.RequestId;
import dev.trivet.proto.transfers.TransfersGrpc;
import dev.trivet.proto.volumes.VolumeSnapshotsGrpc;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Copies the request ids of idempotent writes from the metadata to the command. The response to a
 * call with an id, even an empty one, carries {@link #ONCE}, from which the client knows that it
 * may retry writes here. Calls without an id cost nothing.
 *
 * <p>An id on a call that is not a single log command is rejected.
 */
public final class RequestIds implements ServerInterceptor {
  /** A {@link RequestId}. An empty one only probes whether the node supports ids. */
  static final Metadata.Key<byte[]> REQUEST =
      Metadata.Key.of("trivet-request-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** The value "once" means that this node deduplicates requests that have an id. */
  static final Metadata.Key<String> ONCE =
      Metadata.Key.of("trivet-requests", Metadata.ASCII_STRING_MARSHALLER);

  private static final String NO_ID = "trivet-request-bin is no id";

  private static final Set<String> NUMBERED =
      Stream.of(
              KVGrpc.getPutMethod(),
              KVGrpc.getDeleteRangeMethod(),
              KVGrpc.getTxnMethod(),
              KVGrpc.getCompactMethod(),
              LeaseGrpc.getLeaseGrantMethod(),
              LeaseGrpc.getLeaseRevokeMethod(),
              BlobsGrpc.getCreateBucketMethod(),
              BlobsGrpc.getDeleteBucketMethod(),
              BlobsGrpc.getDeleteBlobMethod(),
              ObjectsGrpc.getUpdateBucketMethod(),
              ObjectsGrpc.getCopyMethod(),
              ObjectsGrpc.getDeleteMethod(),
              ObjectsGrpc.getTransactMethod(),
              ObjectsGrpc.getCreateUploadMethod(),
              ObjectsGrpc.getCompleteUploadMethod(),
              ObjectsGrpc.getAbortUploadMethod(),
              TransfersGrpc.getApplyMethod(),
              VolumesGrpc.getCreateVolumeMethod(),
              VolumesGrpc.getCloneVolumeMethod(),
              VolumesGrpc.getCreateVolumeWithRootMethod(),
              VolumeSnapshotsGrpc.getCreateMethod(),
              VolumeSnapshotsGrpc.getDeleteMethod(),
              VolumeSnapshotsGrpc.getRollbackMethod(),
              VolumesGrpc.getDeleteVolumeMethod(),
              VolumesGrpc.getUndeleteVolumeMethod(),
              VolumesGrpc.getPurgeTrashMethod())
          .map(MethodDescriptor::getFullMethodName)
          .collect(Collectors.toUnmodifiableSet());

  private static final Context.Key<RequestId> ID =
      Context.keyWithDefault("trivet-request", RequestId.getDefaultInstance());

  /** Adds the current call's request id, if it has one, to the command. */
  public static Command.Builder numbered(Command.Builder command) {
    RequestId id = ID.get();
    return id.getClient().isEmpty() ? command : command.setRequest(id);
  }

  /** Runs this node's own work with this request id for its command. */
  public static <T> T call(RequestId id, Supplier<T> work) {
    Context numbered = Context.current().withValue(ID, id);
    Context before = numbered.attach();
    try {
      return work.get();
    } finally {
      numbered.detach(before);
    }
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    byte[] sent = headers.get(REQUEST);
    if (sent == null) {
      return next.startCall(call, headers);
    }
    if (sent.length > 0 && !NUMBERED.contains(call.getMethodDescriptor().getFullMethodName())) {
      return rejected(call, ErrorCode.INVALID_ARGUMENT.exception(NO_ID));
    }
    RequestId id;
    try {
      id = RequestId.parseFrom(sent);
    } catch (InvalidProtocolBufferException e) {
      return rejected(call, ErrorCode.INVALID_ARGUMENT.exception(NO_ID, e));
    }
    return Contexts.interceptCall(
        Context.current().withValue(ID, id), new Promising<>(call), headers, next);
  }

  private static <Q, A> ServerCall.Listener<Q> rejected(
      ServerCall<Q, A> call, TrivetException rejection) {
    Statuses.close(call, rejection);
    return new ServerCall.Listener<>() {};
  }

  private static final class Promising<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private boolean hasPromised;

    Promising(ServerCall<Q, A> call) {
      super(call);
    }

    @Override
    public void sendHeaders(Metadata headers) {
      hasPromised = true;
      headers.put(ONCE, "once");
      super.sendHeaders(headers);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!hasPromised) {
        trailers.put(ONCE, "once");
      }
      super.close(status, trailers);
    }
  }
}
