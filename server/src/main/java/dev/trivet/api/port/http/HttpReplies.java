package dev.trivet.api.port.http;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import java.nio.ByteBuffer;
import java.util.Map;

/** Converts responses to Netty's types. */
final class HttpReplies {
  private HttpReplies() {}

  static HttpResponse head(int status, String contentType, Map<String, String> headers) {
    HttpResponse response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status));
    response.headers().set(HttpHeaderNames.CONTENT_TYPE, contentType);
    headers.forEach(response.headers()::set);
    return response;
  }

  /** Joins head and body, so that they take one write. */
  static FullHttpResponse full(HttpResponse head, ByteString body) {
    return new DefaultFullHttpResponse(
        head.protocolVersion(),
        head.status(),
        wrap(body),
        head.headers(),
        EmptyHttpHeaders.INSTANCE);
  }

  /** Wraps the bytes without copying, however many pieces they have. */
  static ByteBuf wrap(ByteString bytes) {
    ByteBuffer[] pieces = bytes.asReadOnlyByteBufferList().toArray(ByteBuffer[]::new);
    return Unpooled.wrappedBuffer(Integer.MAX_VALUE, pieces);
  }
}
