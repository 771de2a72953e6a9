package dev.trivet.api.port.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.api.port.limits.InboundLimits;
import dev.trivet.common.Digests;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpResponseEncoder;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameEncoder;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrameAggregator;
import io.netty.handler.flow.FlowControlHandler;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;

/**
 * Upgrades an HTTP/1.1 connection to a WebSocket, which etcd's gateway offers so that browsers can
 * read streams.
 *
 * <p>Netty's own handshake would write from the pipeline's tail, where gRPC buffers writes. A token
 * arrives as the subprotocol {@code Bearer, TOKEN}, because browsers cannot set other headers.
 *
 * <p>Source: RFC 6455, sections 4.2 and 11.3.4.
 */
final class WebSocketUpgrade {
  private static final String MAGIC = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  private static final String VERSION = "13";
  private static final String BEARER = "Bearer";

  private WebSocketUpgrade() {}

  static boolean isAsked(HttpRequest request) {
    return request
        .headers()
        .containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true);
  }

  /** The reason to reject the upgrade; empty if it is valid. */
  static String rejection(HttpRequest request) {
    if (!request.headers().contains(HttpHeaderNames.SEC_WEBSOCKET_KEY)) {
      return "the header Sec-WebSocket-Key is missing";
    }
    return VERSION.equals(request.headers().get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))
        ? ""
        : "only WebSocket version 13 is supported";
  }

  /** The POST request that the socket represents, with the token in the Authorization header. */
  static HttpCall posted(HttpCall call) {
    Map<String, String> headers = new HashMap<>(call.headers());
    String token = token(call);
    if (!token.isEmpty()) {
      headers.put(HttpHeaderNames.AUTHORIZATION.toString(), token);
    }
    return new HttpCall("POST", call.path(), call.query(), headers, call.body());
  }

  private static String token(HttpCall call) {
    String offered =
        call.headers().getOrDefault(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL.toString(), "");
    String[] names = offered.split(",", -1);
    return names.length == 2 && names[0].strip().equals(BEARER) ? names[1].strip() : "";
  }

  /**
   * Sends the upgrade response and installs the WebSocket handlers. Runs on the event loop, once
   * the request has been read completely.
   *
   * @param context the context of the replaced handler, which follows the HTTP handlers
   * @param call the decoded request
   */
  static void accept(ChannelHandlerContext context, HttpCall call, WebSocketConnection connection) {
    var _ = context.writeAndFlush(response(call));
    ChannelPipeline pipeline = context.pipeline();
    context.channel().config().setAutoRead(false);
    pipeline.remove(HttpResponseEncoder.class);
    String codec = pipeline.context(HttpRequestDecoder.class).name();
    // Holds messages back until the handler requests them.
    pipeline.addAfter(codec, null, new FlowControlHandler());
    WebSocketInboundBytes counter = new WebSocketInboundBytes(InboundLimits.of(context.channel()));
    pipeline.addAfter(codec, null, counter.completions());
    pipeline.addAfter(codec, null, new WebSocketFrameAggregator(InboundLimits.MAX_BODY_BYTES));
    pipeline.addAfter(
        codec,
        null,
        new WebSocket13FrameDecoder(
            WebSocketDecoderConfig.newBuilder()
                .maxFramePayloadLength(InboundLimits.MAX_BODY_BYTES)
                .allowExtensions(false)
                .build()));
    pipeline.addAfter(codec, null, counter);
    pipeline.addAfter(codec, null, new WebSocket13FrameEncoder(false));
    pipeline.addAfter(context.name(), null, connection);
    pipeline.remove(context.name());
    // Removed last, because it passes the bytes read beyond the request to the next handlers.
    pipeline.remove(codec);
  }

  private static FullHttpResponse response(HttpCall call) {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.SWITCHING_PROTOCOLS, Unpooled.EMPTY_BUFFER);
    response.headers().set(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET);
    response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE);
    response
        .headers()
        .set(
            HttpHeaderNames.SEC_WEBSOCKET_ACCEPT,
            accepted(
                call.headers().getOrDefault(HttpHeaderNames.SEC_WEBSOCKET_KEY.toString(), "")));
    if (!token(call).isEmpty()) {
      response.headers().set(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL, BEARER);
    }
    return response;
  }

  private static String accepted(String key) {
    // By RFC 6455: it proves that the peer supports WebSocket, and protects nothing.
    MessageDigest digest = Digests.sha1();
    return Base64.getEncoder().encodeToString(digest.digest((key + MAGIC).getBytes(ISO_8859_1)));
  }
}
