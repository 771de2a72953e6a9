package dev.trivet.api.port.limits;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLEngine;

/**
 * Does not close its engine when the client leaves during a step of the handshake. That step holds
 * the engine's lock, for seconds on a slow node, and the event loop would wait for it. The
 * handler's removal follows at once, and releases everything.
 */
final class GatedSslHandler extends SslHandler {
  private final AtomicInteger unfinishedSteps;

  GatedSslHandler(SSLEngine engine, Executor steps) {
    this(engine, steps, new AtomicInteger());
  }

  private GatedSslHandler(SSLEngine engine, Executor steps, AtomicInteger unfinishedSteps) {
    super(engine, counted(steps, unfinishedSteps));
    this.unfinishedSteps = unfinishedSteps;
  }

  private static Executor counted(Executor steps, AtomicInteger unfinished) {
    return step -> {
      unfinished.incrementAndGet();
      steps.execute(() -> {
        step.run();
        unfinished.decrementAndGet();
      });
    };
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    if (unfinishedSteps.get() > 0) {
      context.fireChannelInactive();
    } else {
      super.channelInactive(context);
    }
  }
}
