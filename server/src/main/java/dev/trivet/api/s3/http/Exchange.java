package dev.trivet.api.s3.http;

import com.google.protobuf.ByteString;
import dev.trivet.api.http.HttpConnection;
import dev.trivet.api.s3.errors.S3Error;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/**
 * One request and its response, with blocking reads and writes. Confined to the request's thread.
 *
 * <p>A response is either one call of {@link #respond}, or {@link #begin} followed by writes of
 * exactly the announced length. Methods throw {@code S3Exception} when the connection is lost.
 */
public final class Exchange {
  /** Response bytes that may wait for the socket. A larger write waits for all earlier ones. */
  private static final int WINDOW_BYTES = 512 << 10;

  private final HttpConnection connection;
  private final Channel channel;
  private final HttpRequest head;
  private final boolean isSecure;
  private final RequestBody body;
  private final HttpHeaders responseHeaders =
      DefaultHttpHeadersFactory.headersFactory().newHeaders();
  private final Semaphore window = new Semaphore(WINDOW_BYTES);

  private boolean isContinued;
  private boolean isResponseStarted;
  private boolean isKeepAlive;
  private long remainingBytes;
  private int status;
  private long receivedBytes;
  private long sentBytes;

  Exchange(HttpConnection connection, HttpRequest head, boolean isSecure, Duration idleTimeout) {
    this.connection = connection;
    this.channel = connection.context().channel();
    this.head = head;
    this.isSecure = isSecure;
    this.body =
        new RequestBody(idleTimeout, () -> channel.eventLoop().execute(connection::updateReading));
  }

  /** Throws if the request's head could not be parsed; its other properties mean nothing then. */
  public void requireWellFormed() {
    if (head.decoderResult().isFailure()) {
      throw head.decoderResult().cause() instanceof TooLongFrameException
          ? S3Error.REQUEST_HEADER_SECTION_TOO_LARGE.exception()
          : S3Error.BAD_REQUEST.exception();
    }
  }

  public String method() {
    return head.method().name();
  }

  /** The request target as sent, one character per byte. */
  public String uri() {
    return head.uri();
  }

  /** The request's headers, one character per byte. */
  public HttpHeaders headers() {
    return head.headers();
  }

  public boolean isSecure() {
    return isSecure;
  }

  /** The client's IP address. */
  public String remoteAddress() {
    return channel.remoteAddress() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress()
        : "";
  }

  /**
   * The request's body. The first read sends {@code 100 Continue} if the client waits for it, so
   * check whatever can be checked before reading.
   */
  public InputStream body() {
    return new InputStream() {
      @Override
      public int read() {
        maybeContinue();
        int next = body.read();
        receivedBytes += next < 0 ? 0 : 1;
        return next;
      }

      @Override
      public int read(byte[] target, int offset, int length) {
        maybeContinue();
        int count = body.read(target, offset, length);
        receivedBytes += Math.max(0, count);
        return count;
      }
    };
  }

  private void maybeContinue() {
    if (!isContinued && HttpUtil.is100ContinueExpected(head)) {
      send(
          new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE), () -> {});
    }
    isContinued = true;
  }

  /** The headers of the response, to be set before it starts. */
  public HttpHeaders responseHeaders() {
    return responseHeaders;
  }

  /** Whether it is too late to send an error. */
  public boolean isResponseStarted() {
    return isResponseStarted;
  }

  /** The response's status; 0 before it has started. */
  public int status() {
    return status;
  }

  /** The bytes of the request's body that were read so far. */
  public long receivedBytes() {
    return receivedBytes;
  }

  /** The bytes of the response's body that were written so far. */
  public long sentBytes() {
    return sentBytes;
  }

  /** Sends a response without a body. */
  public void respond(int status) {
    respond(status, ByteString.EMPTY);
  }

  /** Sends a complete response without waiting for the client. HEAD gets only the length. */
  public void respond(int status, ByteString content) {
    start(status, content.size());
    ByteBuf bytes = isHead() ? Unpooled.EMPTY_BUFFER : copy(content);
    remainingBytes = 0;
    sendLast(
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(status),
            bytes,
            responseHeaders,
            EmptyHttpHeaders.INSTANCE));
  }

  /** Sends the head of a response. For HEAD, or a length of 0, that completes the response. */
  public void begin(int status, long lengthBytes) {
    start(status, lengthBytes);
    HttpResponse response =
        new DefaultHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(status), responseHeaders);
    send(response, () -> {});
    remainingBytes = isHead() ? 0 : lengthBytes;
    if (remainingBytes == 0) {
      sendLast(LastHttpContent.EMPTY_LAST_CONTENT);
    }
  }

  /** Sends the next bytes of the body; blocks while the client is slower. */
  public void write(ByteString content) {
    int size = content.size();
    if (size > remainingBytes) {
      throw new IllegalStateException(size + " bytes written, " + remainingBytes + " remain");
    }
    if (size == 0) {
      return;
    }
    int permits = Math.min(size, WINDOW_BYTES);
    acquire(permits);
    if (!channel.isActive()) {
      throw S3Error.REQUEST_TIMEOUT.exception("The connection was closed");
    }
    ByteBuf bytes = copy(content);
    remainingBytes -= size;
    if (remainingBytes == 0) {
      boolean isReused = isKeepAlive;
      send(
          new DefaultLastHttpContent(bytes),
          () -> {
            window.release(permits);
            finish(isReused);
          });
    } else {
      send(new DefaultHttpContent(bytes), () -> window.release(permits));
    }
  }

  /** Blocks until the socket has taken all that was written, or is closed. */
  public void awaitSent() {
    acquire(WINDOW_BYTES);
    window.release(WINDOW_BYTES);
  }

  /** Returns at the latest when the connection is closed for being idle. */
  private void acquire(int bytes) {
    try {
      window.acquire(bytes);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw S3Error.SERVICE_UNAVAILABLE.exception("The node is stopping");
    }
  }

  private void start(int status, long lengthBytes) {
    if (isResponseStarted) {
      throw new IllegalStateException("the response has started already");
    }
    isResponseStarted = true;
    this.status = status;
    // After a response in place of 100 Continue, clients differ on whether the body follows.
    boolean isBodyInDoubt = !isContinued && HttpUtil.is100ContinueExpected(head);
    isKeepAlive = body.isEnded() && !isBodyInDoubt && HttpUtil.isKeepAlive(head);
    if (status != HttpResponseStatus.NO_CONTENT.code()
        && status != HttpResponseStatus.NOT_MODIFIED.code()) {
      responseHeaders.set("Content-Length", lengthBytes);
    }
    responseHeaders.set("Date", HttpDates.format(System.currentTimeMillis()));
    if (!isKeepAlive) {
      responseHeaders.set("Connection", "close");
    } else if (!head.protocolVersion().isKeepAliveDefault()) {
      responseHeaders.set("Connection", "keep-alive");
    }
  }

  private boolean isHead() {
    return head.method().equals(HttpMethod.HEAD);
  }

  /** Copies on this thread; the event loop would otherwise make the same copy. */
  private ByteBuf copy(ByteString content) {
    if (content.isEmpty()) {
      return Unpooled.EMPTY_BUFFER;
    }
    sentBytes += content.size();
    ByteBuf bytes = channel.alloc().directBuffer(content.size());
    content.copyTo(bytes.nioBuffer(0, content.size()));
    return bytes.writerIndex(content.size());
  }

  private void sendLast(Object part) {
    boolean isReused = isKeepAlive;
    send(part, () -> finish(isReused));
  }

  private void send(Object part, Runnable onWritten) {
    channel.eventLoop().execute(() -> connection.write(part, onWritten));
  }

  /** Called on the event loop, once the response is written. */
  private void finish(boolean isReused) {
    body.discard();
    connection.finish(isReused);
  }

  /** Closes the connection, so that the client does not wait for the rest of the response. */
  void closeUnlessComplete() {
    if (!isResponseStarted || remainingBytes > 0) {
      var _ = channel.close();
    }
  }

  RequestBody requestBody() {
    return body;
  }

  /** Wakes the request's thread. Called on the event loop. */
  void onClosed() {
    body.discard();
    window.release(WINDOW_BYTES);
  }
}
