package dev.trivet.api.port.http;

import com.google.protobuf.ByteString;
import dev.trivet.api.http.HttpConnection;
import dev.trivet.api.http.RequestHandler;
import dev.trivet.api.port.limits.InboundLimits;
import dev.trivet.api.port.limits.OutboundLimits;
import io.grpc.Attributes;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpContentException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One request of the client port and its response. The body is aggregated before the request is
 * dispatched, unless its handler streams it. Confined to the connection's event loop.
 */
final class HttpExchange implements RequestHandler, HttpResponseStream {
  private static final int READ_CHUNK_BYTES = 8 << 10;

  /** A larger response takes several writes, so that a client that reads slowly is not idle. */
  private static final int WRITE_CHUNK_BYTES = 256 << 10;

  private static final HttpReply TOO_LARGE =
      HttpReply.text(
          413, "a request's body has at most " + InboundLimits.MAX_BODY_BYTES + " bytes\n");

  private final HttpConnection connection;
  private final HttpRequest request;
  private final Attributes attributes;
  private final HttpDispatcher dispatcher;
  private final BodyBuffer body;
  private final UnreadResponses unreadResponses;
  private final boolean isStreamed;
  private final boolean isHead;
  private @Nullable HttpListener listener;

  /** Runs when the WebSocket upgrade request has been read completely. */
  private @Nullable Runnable upgrade;

  private boolean isChunkWanted;
  private boolean isBodyReceived;
  private boolean isBodyDelivered;
  private boolean isKeepAlive;
  private boolean isMalformed;
  private boolean isStarted;
  private boolean isOver;
  private int unreadBytes;

  HttpExchange(
      HttpConnection connection,
      HttpRequest request,
      Attributes attributes,
      HttpDispatcher dispatcher,
      BodyBuffer body,
      UnreadResponses unreadResponses) {
    this.connection = connection;
    this.request = request;
    this.attributes = attributes;
    this.dispatcher = dispatcher;
    this.body = body;
    this.unreadResponses = unreadResponses;
    this.isStreamed = dispatcher.routes().isBodyInPieces(request.uri());
    this.isHead = request.method().equals(HttpMethod.HEAD);
    this.isKeepAlive = HttpUtil.isKeepAlive(request);
  }

  @Override
  public void onHead() {
    boolean expectsContinue = HttpUtil.is100ContinueExpected(request);
    boolean hasExpectation = !isHttp10() && request.headers().contains(HttpHeaderNames.EXPECT);
    if (!isStreamed && hasExpectation && !expectsContinue) {
      isKeepAlive = false;
      whole(HttpReply.text(417, "only 100-continue can be expected\n"));
    } else if (!isStreamed
        && HttpUtil.getContentLength(request, 0L) > InboundLimits.MAX_BODY_BYTES) {
      // After a response in place of 100 Continue, clients differ on whether the body follows.
      isKeepAlive &= !expectsContinue;
      whole(TOO_LARGE);
    } else {
      if (expectsContinue) {
        var _ =
            connection.writeWithoutTimeout(
                new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
      }
      if (isStreamed) {
        dispatcher.dispatch(request, ByteString.EMPTY, this);
      }
    }
  }

  void listen(HttpListener added) {
    listener = added;
  }

  /** Turns the connection into a WebSocket at the end of this request. */
  void upgrade(HttpCall call, StreamingHttpHandler handler) {
    WebSocketConnection socket =
        new WebSocketConnection(handler, WebSocketUpgrade.posted(call), attributes);
    upgrade = () -> WebSocketUpgrade.accept(connection.context(), call, socket);
  }

  @Override
  public void onBody(ByteBuf chunk, boolean isLast) {
    isBodyReceived = isLast;
    if (isOver || upgrade != null) {
      chunk.release();
      if (isLast && upgrade != null) {
        upgrade.run();
      }
      return;
    }
    body.add(chunk);
    if (isStreamed) {
      deliverChunk();
    } else if (body.size() > InboundLimits.MAX_BODY_BYTES) {
      whole(TOO_LARGE);
    } else if (!body.tryReserve()) {
      throw new TooLongHttpContentException("too many large requests at once");
    } else if (isLast) {
      isBodyDelivered = true;
      dispatcher.dispatch(request, body.take(body.size()), this);
    }
  }

  @Override
  public void readOn() {
    inLoop(() -> {
      isChunkWanted = true;
      deliverChunk();
      connection.updateReading();
    });
  }

  private void deliverChunk() {
    boolean isAvailable = !isBodyDelivered && (body.size() > 0 || isBodyReceived);
    if (listener == null || !isChunkWanted || !isAvailable) {
      return;
    }
    isChunkWanted = false;
    ByteString chunk = body.take(READ_CHUNK_BYTES);
    boolean isLast = isBodyReceived && body.size() == 0;
    isBodyDelivered = isLast;
    if (!chunk.isEmpty()) {
      listener.onPiece(chunk);
    }
    if (isLast) {
      listener.onBodyEnd();
    }
  }

  @Override
  public boolean isFull() {
    return isStreamed && body.size() > 0;
  }

  /** A streamed body, such as that of a watch, may pause for any time. */
  @Override
  public boolean isAwaitingBody() {
    return !isStreamed && !isBodyReceived && !isOver;
  }

  @Override
  public void onMalformed(Throwable cause) {
    isMalformed = true;
    isKeepAlive = false;
    if (isStarted) {
      connection.close();
      return;
    }
    whole(HttpReply.text(400, "not HTTP/1.1: " + cause.getMessage() + "\n"));
    if (listener != null) {
      listener.onGone();
    }
  }

  @Override
  public void onWritable() {
    if (listener != null && !isOver) {
      listener.onWritable();
    }
  }

  @Override
  public void onClosed() {
    boolean wasOver = isOver;
    markOver();
    releaseUnread();
    if (listener != null && !wasOver) {
      listener.onGone();
    }
  }

  @Override
  public Attributes connection() {
    return attributes;
  }

  @Override
  public void whole(HttpReply reply) {
    inLoop(() -> {
      if (isStarted) {
        return;
      }
      if (isHead) {
        send(reply, reply.headers());
      } else if (unreadResponses.tryReserve(reply.body().size())) {
        unreadBytes = reply.body().size();
        send(reply, reply.headers());
      } else {
        send(UnreadResponses.REJECTION, reply.headers());
      }
    });
  }

  private void send(HttpReply reply, Map<String, String> headers) {
    markOver();
    HttpResponse head = begin(reply.status(), reply.contentType(), headers);
    HttpUtil.setContentLength(head, reply.body().size());
    ByteString rest = isHead ? ByteString.EMPTY : reply.body();
    if (rest.size() <= WRITE_CHUNK_BYTES) {
      connection.write(HttpReplies.full(head, rest), this::finish);
      return;
    }
    connection.write(head, () -> {});
    for (; rest.size() > WRITE_CHUNK_BYTES; rest = rest.substring(WRITE_CHUNK_BYTES)) {
      ByteBuf chunk = HttpReplies.wrap(rest.substring(0, WRITE_CHUNK_BYTES));
      connection.write(new DefaultHttpContent(chunk), () -> {});
    }
    connection.write(new DefaultLastHttpContent(HttpReplies.wrap(rest)), this::finish);
  }

  @Override
  public void start(String contentType, Map<String, String> headers) {
    inLoop(() -> {
      if (isStarted) {
        return;
      }
      boolean hasLength =
          isHead || headers.keySet().stream().anyMatch("content-length"::equalsIgnoreCase);
      // HTTP/1.0 has no chunks, so closing the connection ends the response.
      isKeepAlive &= hasLength || !isHttp10();
      HttpResponse head = begin(200, contentType, headers);
      HttpUtil.setTransferEncodingChunked(head, !hasLength && !isHttp10());
      var _ = connection.writeWithoutTimeout(head);
    });
  }

  private HttpResponse begin(int status, String contentType, Map<String, String> headers) {
    isStarted = true;
    HttpResponse head = HttpReplies.head(status, contentType, headers);
    dispatcher
        .originsOf(request)
        .allow(request.headers().get(HttpHeaderNames.ORIGIN, ""), head.headers());
    if (!isKeepAlive) {
      head.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    } else if (isHttp10()) {
      // The client would otherwise wait for the connection to close.
      head.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.KEEP_ALIVE);
    }
    return head;
  }

  @Override
  public void piece(ByteString piece) {
    if (!isHead) {
      DefaultHttpContent chunk = new DefaultHttpContent(HttpReplies.wrap(piece));
      OutboundLimits.PROCESS
          .shareOf(connection.context().channel())
          .write(piece.size(), () -> connection.writeWithoutTimeout(chunk));
    }
  }

  @Override
  public void end() {
    inLoop(() -> {
      markOver();
      connection.write(LastHttpContent.EMPTY_LAST_CONTENT, this::finish);
    });
  }

  @Override
  public void abort() {
    var _ = connection.context().close();
  }

  @Override
  public boolean isWritable() {
    return connection.context().channel().isWritable();
  }

  /** From now on, the rest of the body is discarded. */
  private void markOver() {
    isOver = true;
    body.clear();
    connection.updateReading();
  }

  private void finish() {
    releaseUnread();
    if (isMalformed) {
      connection.close();
    } else {
      connection.finish(isKeepAlive);
    }
  }

  private void releaseUnread() {
    unreadResponses.release(unreadBytes);
    unreadBytes = 0;
  }

  private boolean isHttp10() {
    return request.protocolVersion().equals(HttpVersion.HTTP_1_0);
  }

  /**
   * Runs a step on the event loop, unless the response has ended. One thread's steps keep their
   * order.
   */
  private void inLoop(Runnable step) {
    if (!connection.context().executor().inEventLoop()) {
      connection.context().executor().execute(() -> inLoop(step));
    } else if (!isOver) {
      try {
        step.run();
      } catch (RuntimeException e) {
        connection.fail(e);
      }
    }
  }
}
