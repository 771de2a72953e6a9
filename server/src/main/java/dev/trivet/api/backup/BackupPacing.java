package dev.trivet.api.backup;

import dev.trivet.proto.backup.BackupsGrpc;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;

/**
 * Makes a backup's reads of extents give way to commits, before each response. These are sent by
 * virtual threads. The rows are not delayed, because reading them holds a view of the store.
 */
public final class BackupPacing implements ServerInterceptor {
  private static final String EXTENT_READS = BackupsGrpc.SERVICE_NAME + "/ReadExtent";

  private final Runnable giveWay;

  public BackupPacing(Runnable giveWay) {
    this.giveWay = giveWay;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    if (!call.getMethodDescriptor().getFullMethodName().startsWith(EXTENT_READS)) {
      return next.startCall(call, headers);
    }
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(A message) {
            giveWay.run();
            super.sendMessage(message);
          }
        },
        headers);
  }
}
