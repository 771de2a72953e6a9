package dev.trivet.api.s3.http;

import dev.trivet.api.http.RequestHandler;
import dev.trivet.api.s3.errors.S3Error;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/** Runs a request's handler on its own thread, and feeds its body. Confined to the event loop. */
final class BlockingRequest implements RequestHandler {
  private final Exchange exchange;
  private final Executor threads;
  private final Consumer<Exchange> handler;
  private boolean isStarted;

  BlockingRequest(Exchange exchange, Executor threads, Consumer<Exchange> handler) {
    this.exchange = exchange;
    this.threads = threads;
    this.handler = handler;
  }

  @Override
  public void onBody(ByteBuf chunk, boolean isLast) {
    exchange.requestBody().add(chunk, isLast);
  }

  @Override
  public void onMalformed(Throwable cause) {
    exchange.requestBody().fail(S3Error.INCOMPLETE_BODY);
  }

  /** The thread starts only now, so that it finds a small body complete and need not wait. */
  @Override
  public void onReadComplete() {
    if (!isStarted) {
      isStarted = true;
      try {
        threads.execute(this::serve);
      } catch (RejectedExecutionException _) {
        exchange.closeUnlessComplete();
      }
    }
  }

  private void serve() {
    try {
      handler.accept(exchange);
    } finally {
      exchange.closeUnlessComplete();
    }
  }

  @Override
  public void onClosed() {
    exchange.onClosed();
  }

  @Override
  public boolean isFull() {
    return exchange.requestBody().isFull();
  }
}
