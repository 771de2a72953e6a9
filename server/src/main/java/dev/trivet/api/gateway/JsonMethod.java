package dev.trivet.api.gateway;

import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpListener;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.api.port.http.HttpResponseStream;
import dev.trivet.api.port.http.StreamingHttpHandler;
import dev.trivet.errors.TrivetException;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Map;
import java.util.regex.Pattern;

/** One method of a gRPC service as an HTTP post. */
final class JsonMethod implements StreamingHttpHandler {
  /** Headers with this prefix become call metadata, as in the gateway that etcd uses. */
  private static final String METADATA_PREFIX = "grpc-metadata-";

  /** Binary metadata would need another key type, and etcd's API has none. */
  private static final Pattern METADATA = Pattern.compile(METADATA_PREFIX + "[0-9a-z._-]+");

  private static final Metadata.Key<String> TOKEN = key("token");

  private final GatewayMethod method;

  JsonMethod(GatewayMethod method) {
    this.method = method;
  }

  @Override
  public boolean isBodyInPieces() {
    return !method.type().clientSendsOneMessage();
  }

  @Override
  public HttpListener begin(HttpCall call, HttpResponseStream httpResponseStream) {
    if (!call.method().equals("POST")) {
      httpResponseStream.whole(
          HttpReply.json(405, JsonErrors.body(Status.Code.UNIMPLEMENTED, "Method Not Allowed")));
      return HttpListener.NONE;
    }
    JsonReply reply =
        method.type().serverSendsOneMessage() ? new JsonReply.Single() : new JsonReply.Lines();
    Context.CancellableContext context;
    try {
      context = TimeLimits.context(call.headers().get("grpc-timeout"));
    } catch (TrivetException rejection) {
      httpResponseStream.whole(
          JsonErrors.of(rejection.code().grpcCode(), String.valueOf(rejection.getMessage())));
      return HttpListener.NONE;
    }
    return method.start(
        metadata(call.headers()),
        method.jsonRequests(),
        call.body(),
        reply,
        httpResponseStream,
        context);
  }

  private static Metadata metadata(Map<String, String> headers) {
    Metadata metadata = new Metadata();
    headers.forEach((name, value) -> {
      if (name.equals("authorization")) {
        metadata.put(TOKEN, value);
      } else if (METADATA.matcher(name).matches() && !name.endsWith("-bin")) {
        metadata.put(key(name.substring(METADATA_PREFIX.length())), value);
      }
    });
    return metadata;
  }

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }
}
