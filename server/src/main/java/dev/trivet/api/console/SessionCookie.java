package dev.trivet.api.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.trivet.api.auth.Authentication;
import dev.trivet.api.gateway.GatewayMethod;
import dev.trivet.api.gateway.ResponseEncoder;
import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.api.port.http.HttpResponseStream;
import dev.trivet.proto.etcd.AuthenticateResponse;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.handler.codec.http.cookie.Cookie;
import io.netty.handler.codec.http.cookie.CookieHeaderNames.SameSite;
import io.netty.handler.codec.http.cookie.DefaultCookie;
import io.netty.handler.codec.http.cookie.ServerCookieDecoder;
import io.netty.handler.codec.http.cookie.ServerCookieEncoder;
import java.util.Map;

/** Keeps the user's ordinary auth token in a cookie that scripts cannot read. */
final class SessionCookie {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  /** Includes the cluster id, because browsers share cookies among the ports of a host. */
  private final String name;

  SessionCookie(String clusterId) {
    name = "trivet-" + clusterId;
  }

  /** The metadata of a gRPC call with the request's token, if it has one. */
  Metadata credentials(HttpCall call) {
    Metadata metadata = new Metadata();
    for (Cookie cookie :
        ServerCookieDecoder.STRICT.decodeAll(call.headers().getOrDefault("cookie", ""))) {
      if (cookie.name().equals(name)) {
        metadata.put(TOKEN, cookie.value());
        break;
      }
    }
    return metadata;
  }

  /** Calls Authenticate, and returns the token only as a cookie. */
  Endpoint login(GatewayMethod authenticate) {
    return (call, _, http) ->
        authenticate.start(
            asSession(),
            authenticate.jsonRequests(),
            call.body(),
            new Replies.Unary(response -> set(((AuthenticateResponse) response).getToken(), http)),
            http,
            Context.ROOT.withCancellation());
  }

  private static Metadata asSession() {
    Metadata metadata = new Metadata();
    metadata.put(Authentication.SESSION, "1");
    return metadata;
  }

  /** Ends the token. The cookie is deleted even if that fails, which the response then reports. */
  Endpoint logout(GatewayMethod logout) {
    return (_, credentials, http) ->
        logout.start(
            credentials,
            logout.jsonRequests(),
            ByteString.copyFromUtf8("{}"),
            new Deletion(),
            http,
            Context.ROOT.withCancellation());
  }

  private final class Deletion implements ResponseEncoder {
    @Override
    public void message(HttpResponseStream http, Message response) {}

    @Override
    public void close(HttpResponseStream http, Status status, Metadata trailers) {
      HttpReply deletion = set("", http);
      HttpReply result = status.isOk() ? deletion : Replies.error(status, trailers);
      http.whole(new HttpReply(result.status(), Replies.JSON, result.body(), deletion.headers()));
    }
  }

  /** An empty token deletes the cookie. */
  private HttpReply set(String token, HttpResponseStream http) {
    DefaultCookie cookie = new DefaultCookie(name, token);
    cookie.setPath(WebConsole.ROOT);
    cookie.setHttpOnly(true);
    cookie.setSameSite(SameSite.Strict);
    cookie.setSecure(RequestGuard.isEncrypted(http));
    if (token.isEmpty()) {
      cookie.setMaxAge(0);
    }
    return new HttpReply(
        200,
        Replies.JSON,
        ByteString.copyFromUtf8("{}"),
        Replies.headers(Map.of("set-cookie", ServerCookieEncoder.STRICT.encode(cookie))));
  }
}
