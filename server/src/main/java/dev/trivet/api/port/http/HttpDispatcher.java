package dev.trivet.api.port.http;

import com.google.protobuf.ByteString;
import dev.trivet.api.edge.RequestMemory;
import dev.trivet.api.edge.Statuses;
import dev.trivet.errors.TrivetException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes each request to the handler of its path. Called on the connections' event loops. */
record HttpDispatcher(HttpRoutes routes, CrossOrigin origins, Executor calls) {
  private static final Logger LOG = LoggerFactory.getLogger(HttpDispatcher.class);

  /**
   * Starts serving a request.
   *
   * @param body empty if it is streamed
   */
  void dispatch(HttpRequest request, ByteString body, HttpExchange exchange) {
    if (request.method().equals(HttpMethod.OPTIONS)) {
      // A CORS preflight request. The response's headers respond to it, whatever the path.
      exchange.whole(HttpReply.text(200, ""));
      return;
    }
    HttpCall call;
    try {
      call = decode(request, body);
    } catch (IllegalArgumentException e) {
      exchange.whole(HttpReply.text(400, "path or query: " + e.getMessage() + "\n"));
      return;
    }
    String origin = request.headers().get(HttpHeaderNames.ORIGIN, "");
    // The console has stricter rules of its own.
    if (!origins.isAllowed(origin, request.headers().get(HttpHeaderNames.HOST, ""))
        && !routes.isSameOriginOnly(request.uri())) {
      exchange.whole(
          HttpReply.text(403, "pages from " + origin + " may not use this node: see --cors\n"));
      return;
    }
    StreamingHttpHandler streaming = routes.findConversation(call.path());
    if (WebSocketUpgrade.isAsked(request)) {
      String rejection = rejection(request, streaming);
      if (rejection.isEmpty() && streaming != null) {
        exchange.upgrade(call, streaming);
      } else {
        exchange.whole(HttpReply.text(400, rejection + "\n"));
      }
      return;
    }
    if (streaming != null) {
      exchange.listen(streaming.begin(call, exchange));
      return;
    }
    RequestMemory.Share memory = RequestMemory.PROCESS.newShare();
    if (!memory.tryAdd(body.size())) {
      exchange.whole(HttpReply.text(429, RequestMemory.exhausted().getMessage() + "\n"));
      return;
    }
    try {
      calls.execute(() -> {
        try (memory) {
          exchange.whole(handle(call));
        }
      });
    } catch (RejectedExecutionException e) {
      memory.close();
      LOG.debug("the port is closing; dropping the request for {}", call.path(), e);
      exchange.abort();
    }
  }

  private String rejection(HttpRequest request, @Nullable StreamingHttpHandler streaming) {
    if (streaming == null || !streaming.isBodyInPieces()) {
      return "WebSocket is supported only for streams, such as /v3/watch and /v3/lease/keepalive";
    }
    String origin = request.headers().get(HttpHeaderNames.ORIGIN, "");
    return originsOf(request).isAllowed(origin, request.headers().get(HttpHeaderNames.HOST, ""))
        ? WebSocketUpgrade.rejection(request)
        : "pages from " + origin + " may not open a WebSocket here: see --cors";
  }

  CrossOrigin originsOf(HttpRequest request) {
    return routes.isSameOriginOnly(request.uri()) ? CrossOrigin.NONE : origins;
  }

  private HttpReply handle(HttpCall call) {
    HttpHandler handler = routes.findHandler(call.path());
    if (handler == null) {
      return HttpReply.text(404, "404 page not found\n");
    }
    try {
      return handler.handle(call);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return HttpReply.text(503, "the node stops\n");
    } catch (RuntimeException e) {
      TrivetException known = Statuses.classify(e);
      return HttpReply.text(known.code().httpStatus(), known.getMessage() + "\n");
    }
  }

  private static HttpCall decode(HttpRequest request, ByteString body) {
    QueryStringDecoder uri = new QueryStringDecoder(request.uri());
    Map<String, String> headers = new HashMap<>();
    request
        .headers()
        .forEach(h -> headers.putIfAbsent(h.getKey().toLowerCase(Locale.ROOT), h.getValue()));
    return new HttpCall(request.method().name(), uri.path(), uri.rawQuery(), headers, body);
  }
}
