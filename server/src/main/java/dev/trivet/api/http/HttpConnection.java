package dev.trivet.api.http;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.io.EOFException;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client connection. It serves one request at a time. Pipelined requests wait until the
 * response before them is written, and the socket is not read meanwhile, so neither requests nor
 * unread responses can fill the memory.
 *
 * <p>Confined to the channel's event loop, unless a method says otherwise.
 */
public final class HttpConnection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

  private final HttpSettings settings;
  private final BiFunction<HttpConnection, HttpRequest, RequestHandler> handlers;
  private final ArrayDeque<HttpObject> queued = new ArrayDeque<>();
  private @Nullable ChannelHandlerContext context;
  private @Nullable Future<?> timer;

  /** The handler of the request whose response has not been written yet. */
  private @Nullable RequestHandler current;

  /** Whether the latest request's body is incomplete. Without a handler, it is being drained. */
  private boolean isInBody;

  private boolean isKeepAlive = true;
  private boolean isDispatching;
  private boolean isInputShutDown;
  private boolean isClosing;
  private int pendingWrites;

  /** When the wait for the client began: for a request or a chunk, or to accept a write. */
  private long waitingSinceNanos = System.nanoTime();

  HttpConnection(
      HttpSettings settings, BiFunction<HttpConnection, HttpRequest, RequestHandler> handlers) {
    this.settings = settings;
    this.handlers = handlers;
  }

  /** This handler's position in the pipeline. Thread-safe. */
  public ChannelHandlerContext context() {
    return Objects.requireNonNull(context);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    checkTimeout();
  }

  private void checkTimeout() {
    cancelTimer();
    boolean isDraining = current == null && isInBody;
    long leftNanos = (isDraining ? settings.drainTimeout() : settings.idleTimeout()).toNanos();
    if (current == null || pendingWrites > 0 || current.isAwaitingBody()) {
      leftNanos -= System.nanoTime() - waitingSinceNanos;
    }
    if (leftNanos <= 0) {
      close();
    } else if (!context().isRemoved()) {
      timer = context().executor().schedule(this::checkTimeout, leftNanos, TimeUnit.NANOSECONDS);
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext unused, Object message) {
    if (!(message instanceof HttpObject part) || !isServing()) {
      ReferenceCountUtil.release(message);
      return;
    }
    queued.add(part);
    dispatch();
    if (queued.size() > settings.maxQueuedMessages()) {
      close();
    }
  }

  /**
   * Delivers queued messages. A handler that finishes at once continues the loop, not the stack.
   */
  private void dispatch() {
    if (isDispatching) {
      return;
    }
    isDispatching = true;
    try {
      while (isServing() && !queued.isEmpty() && (current == null || isInBody)) {
        deliver(queued.remove());
      }
    } catch (RuntimeException e) {
      fail(e);
    } finally {
      isDispatching = false;
    }
    updateReading();
  }

  private void deliver(HttpObject part) {
    if (part instanceof HttpRequest head) {
      current = handlers.apply(this, head);
      isInBody = true;
    }
    RequestHandler handler = current;
    if (handler == null) {
      drain(part);
      return;
    }
    if (handler.isAwaitingBody()) {
      waitingSinceNanos = System.nanoTime();
    }
    if (part.decoderResult().isFailure()) {
      ReferenceCountUtil.release(part);
      handler.onMalformed(part.decoderResult().cause());
    } else if (part instanceof HttpContent content) {
      isInBody = !(content instanceof LastHttpContent);
      handler.onBody(content.content(), !isInBody);
    } else {
      handler.onHead();
    }
  }

  private void drain(HttpObject part) {
    ReferenceCountUtil.release(part);
    if (part instanceof LastHttpContent) {
      isInBody = false;
      if (!isKeepAlive || part.decoderResult().isFailure()) {
        close();
      }
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext unused) {
    endRead();
  }

  private void endRead() {
    if (current != null) {
      current.onReadComplete();
    }
    if (isInputShutDown) {
      if (current == null) {
        close();
      } else if (isInBody) {
        current.onMalformed(new EOFException("the request body is incomplete"));
      }
    }
  }

  /** Pauses or resumes reading, by how much is queued. */
  public void updateReading() {
    // Netty's epoll transport fails if it is to resume after the input was shut down.
    if (isServing() && !isInputShutDown) {
      boolean isFull = current != null && current.isFull();
      context().channel().config().setAutoRead(!isFull && queued.isEmpty());
    }
  }

  /**
   * Writes a part of the response, then runs {@code onWritten} if that succeeds. The client must
   * accept it within the idle timeout of the previous part.
   */
  public void write(Object part, Runnable onWritten) {
    if (pendingWrites++ == 0) {
      waitingSinceNanos = System.nanoTime();
    }
    var _ =
        context()
            .writeAndFlush(part)
            .addListener(written -> {
              pendingWrites--;
              waitingSinceNanos = System.nanoTime();
              if (written.isSuccess()) {
                onWritten.run();
              } else {
                close();
              }
            });
  }

  /**
   * Writes a part of a response that the client may leave unread for any time, such as a watch.
   * Thread-safe: Netty counts a write from another thread against the outbound buffer at once.
   */
  public ChannelFuture writeWithoutTimeout(Object part) {
    return context().writeAndFlush(part).addListener(_ -> waitingSinceNanos = System.nanoTime());
  }

  /**
   * Ends the current request, whose response has been written. Once the rest of its body is
   * drained, the connection serves the next request or closes.
   */
  public void finish(boolean keepAlive) {
    current = null;
    isKeepAlive = keepAlive;
    if (isInBody) {
      checkTimeout();
    } else if (!keepAlive) {
      close();
    }
    dispatch();
    endRead();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext unused, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      isInputShutDown = true;
      endRead();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext changed) {
    if (current != null && changed.channel().isWritable()) {
      current.onWritable();
    }
    changed.fireChannelWritabilityChanged();
  }

  @Override
  public void channelInactive(ChannelHandlerContext closed) {
    if (current != null) {
      current.onClosed();
    }
    closed.fireChannelInactive();
  }

  /** The channel was closed, or upgraded to another protocol. */
  @Override
  public void handlerRemoved(ChannelHandlerContext unused) {
    cancelTimer();
    queued.forEach(ReferenceCountUtil::release);
    queued.clear();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext unused, Throwable cause) {
    fail(cause);
  }

  /** Logs a failure and closes the connection. */
  public void fail(Throwable cause) {
    LOG.debug(
        settings.failureEvent(), "closing the HTTP connection {}", context().channel(), cause);
    close();
  }

  /** Closes the connection without serving further requests. */
  public void close() {
    isClosing = true;
    var _ = context().close();
  }

  private boolean isServing() {
    return !isClosing && !context().isRemoved() && context().channel().isActive();
  }
}
