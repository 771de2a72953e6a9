package dev.trivet.api.port.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the CPU time that clients' TLS handshakes take from a node, and spends it on clients that
 * are still waiting.
 *
 * <p>Handshakes are computed on at most half of the cores. Only a few wait for that; further
 * connections wait in their port's {@link WaitingConnections}, where they cost nothing. A handshake
 * whose client has left is dropped. Thread-safe.
 */
public final class HandshakeGate {
  /** For each thread. A longer queue would outlast the timeouts of clients on a slow node. */
  private static final int QUEUED_STEPS = 4;

  /** After a step that took this long, only one may wait. */
  private static final long SLOW_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** While the node is behind, handshakes pause for this multiple of the time that they take. */
  private static final int PAUSE_FACTOR = 3;

  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Step(Channel channel, Runnable computation, boolean isFirst) {
    /** Before a later step, a client may have sent its whole request and ended its output. */
    boolean isAbandoned() {
      return !channel.isActive()
          || (isFirst && channel instanceof DuplexChannel duplex && duplex.isInputShutdown());
    }
  }

  private final BooleanSupplier isBehind;
  private final int maxThreads;
  private final List<WaitingConnections> ports = new CopyOnWriteArrayList<>();

  @GuardedBy("this") private final Deque<Step> steps = new ArrayDeque<>();

  @GuardedBy("this") private int threads;

  private volatile boolean isSlow;

  /** A gate for a port that has nothing to catch up with. */
  public HandshakeGate() {
    this(() -> false);
  }

  /**
   * @param isBehind whether the node needs its CPU time to catch up; must not block
   */
  public HandshakeGate(BooleanSupplier isBehind) {
    this(isBehind, Math.max(1, Runtime.getRuntime().availableProcessors() / 2));
  }

  HandshakeGate(BooleanSupplier isBehind, int maxThreads) {
    this.isBehind = isBehind;
    this.maxThreads = maxThreads;
  }

  /** The first handler for the pipeline of a listening channel. */
  public ChannelHandler newAcceptor() {
    WaitingConnections port = new WaitingConnections(this::room);
    ports.add(port);
    return port;
  }

  /** The TLS handler for an accepted connection. */
  public SslHandler newHandler(SslContext tls, Channel channel) {
    return new GatedSslHandler(tls.newEngine(channel.alloc()), executorOf(channel));
  }

  /** The executor for the delegated tasks of one connection's {@code SslHandler}. */
  Executor executorOf(Channel channel) {
    AtomicBoolean hasBegun = new AtomicBoolean();
    return task -> add(new Step(channel, task, !hasBegun.getAndSet(true)));
  }

  private synchronized int room() {
    return Math.max(0, (isSlow ? 1 : maxThreads * QUEUED_STEPS) - steps.size());
  }

  private synchronized void add(Step step) {
    if (step.isFirst()) {
      steps.addLast(step);
    } else {
      // Most of this handshake's cost is paid already.
      steps.addFirst(step);
    }
    if (threads < maxThreads) {
      threads++;
      Thread.ofVirtual().name("tls-handshakes").start(this::work);
    }
  }

  /** Null ends the calling thread's turn. */
  private synchronized @Nullable Step next() {
    Step step = steps.pollFirst();
    if (step == null) {
      threads--;
    }
    return step;
  }

  /** Netty's tasks report their failures to the channel, and throw nothing. */
  private void work() {
    for (Step step = next(); step != null; step = next()) {
      if (step.isAbandoned()) {
        var _ = step.channel().close();
      } else {
        long began = System.nanoTime();
        step.computation().run();
        long nanos = System.nanoTime() - began;
        isSlow = nanos > SLOW_STEP_NANOS;
        if (ports.stream().anyMatch(WaitingConnections::hasAny) && isBehind.getAsBoolean()) {
          LockSupport.parkNanos(Math.min(PAUSE_FACTOR * nanos, MAX_PAUSE_NANOS));
        }
      }
      ports.forEach(WaitingConnections::wake);
    }
  }
}
