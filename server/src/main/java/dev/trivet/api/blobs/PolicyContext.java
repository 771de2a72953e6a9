package dev.trivet.api.blobs;

import dev.trivet.api.s3.policy.AccessRequest;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import java.net.InetSocketAddress;

/** Records a call's connection for the conditions of a bucket policy. */
public final class PolicyContext implements ServerInterceptor {
  private static final Context.Key<Attributes> CONNECTION =
      Context.keyWithDefault("console-connection", Attributes.EMPTY);

  private PolicyContext() {}

  /** The service must be wrapped like this if it calls {@link ObjectStore#requireNoDeny}. */
  public static BindableService around(BindableService service) {
    return () -> ServerInterceptors.intercept(service, new PolicyContext());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return Contexts.interceptCall(
        Context.current().withValue(CONNECTION, call.getAttributes()), call, headers, next);
  }

  /** Adds the connection of the call that runs on this thread. */
  static AccessRequest addTo(AccessRequest request) {
    Attributes connection = CONNECTION.get();
    boolean isSecure = connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null;
    return request
        .with("aws:SecureTransport", Boolean.toString(isSecure))
        .with(
            "aws:SourceIp",
            connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress remote
                ? remote.getAddress().getHostAddress()
                : null);
  }
}
