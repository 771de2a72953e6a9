package dev.trivet.api.port.limits;

import com.google.common.util.concurrent.Uninterruptibles;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the response bytes that wait for their clients, on all connections together. A stream's
 * own backpressure leaves it with up to several MiB, so a few dozen clients that stop reading could
 * otherwise use up the node's direct memory.
 *
 * <p>Above the soft limit, streams wait briefly for clients to read. If that does not help, or
 * above the hard limit, the connections that have held the most bytes for the longest time are
 * closed. Ending only their calls would free nothing, because a status is sent after the messages.
 *
 * <p>Thread-safe.
 */
public final class OutboundLimits {
  private static final Logger LOG = LoggerFactory.getLogger(OutboundLimits.class);
  private static final Duration MAX_WAIT = Duration.ofMillis(250);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /** Shared by all client ports. The soft limit is at least twice the largest response. */
  public static final OutboundLimits PROCESS =
      new OutboundLimits(Math.max(32 << 20, Runtime.getRuntime().maxMemory() / 4));

  private final long softBytes;
  private final long hardBytes;
  private final AtomicLong bytes = new AtomicLong();
  private final Map<Channel, Share> shares = new ConcurrentHashMap<>();

  OutboundLimits(long softBytes) {
    this.softBytes = softBytes;
    this.hardBytes = softBytes + softBytes / 2;
  }

  /** A connection's share, which counts until the connection closes. */
  public Share shareOf(Channel channel) {
    Share created = new Share(channel);
    Share known = shares.putIfAbsent(channel, created);
    if (known != null) {
      return known;
    }
    channel.closeFuture().addListener(_ -> created.onClosed());
    return created;
  }

  /** Blocks while the soft limit is exceeded, for a quarter of a second at most. */
  void awaitRoom() {
    long deadline = System.nanoTime() + MAX_WAIT.toNanos();
    while (bytes.get() > softBytes) {
      if (System.nanoTime() - deadline > 0) {
        evict();
        return;
      }
      Uninterruptibles.sleepUninterruptibly(POLL_INTERVAL);
    }
  }

  long bytesHeld() {
    return bytes.get();
  }

  /** Frees half of the soft limit, so that the next messages need not wait again. */
  private void evict() {
    List<Usage> victims = selectVictims();
    if (!victims.isEmpty()) {
      LOG.warn(
          "closing {} connections whose clients do not read their responses, the first from {}",
          victims.size(),
          victims.getFirst().share().channel.remoteAddress());
      victims.forEach(victim -> victim.share().disconnect());
    }
  }

  private synchronized List<Usage> selectVictims() {
    List<Usage> usages =
        shares.values().stream()
            .filter(share -> !share.isEvicted)
            .map(Share::usage)
            .filter(usage -> usage.bytes() > 0)
            .sorted(Comparator.comparingDouble(Usage::byteNanos).reversed())
            .toList();
    long remaining = usages.stream().mapToLong(Usage::bytes).sum();
    if (remaining <= softBytes) {
      // Enough connections are closing already.
      return List.of();
    }
    int count = 0;
    while (remaining > softBytes / 2) {
      Usage victim = usages.get(count++);
      victim.share().isEvicted = true;
      remaining -= victim.bytes();
    }
    return usages.subList(0, count);
  }

  private record Usage(Share share, long bytes, double byteNanos) {}

  /** The bytes that one connection has not sent yet. */
  public final class Share {
    private final Channel channel;
    private long held;
    private long heldSinceNanos;
    private boolean isClosed;

    /** Guarded by the enclosing instance. */
    private boolean isEvicted;

    private Share(Channel channel) {
      this.channel = channel;
    }

    /** Never blocks, but may close connections, including this one. */
    public void acquire(int count) {
      if (add(count) > hardBytes) {
        evict();
      }
    }

    public void release(int count) {
      var _ = add(-count);
    }

    /** Counts the bytes of a write until it has completed or failed. */
    public void write(int count, Supplier<ChannelFuture> write) {
      acquire(count);
      write.get().addListener(_ -> release(count));
    }

    /** Returns the bytes of all connections. */
    private synchronized long add(long count) {
      if (isClosed) {
        return bytes.get();
      }
      if (held == 0) {
        heldSinceNanos = System.nanoTime();
      }
      held += count;
      return bytes.addAndGet(count);
    }

    private synchronized Usage usage() {
      return new Usage(this, held, (double) held * (System.nanoTime() - heldSinceNanos));
    }

    /** Bypasses the handlers, because HTTP/2 and TLS would wait for the pending writes. */
    private void disconnect() {
      channel
          .eventLoop()
          .execute(() -> {
            ChannelHandlerContext first = channel.pipeline().firstContext();
            var _ = first == null ? channel.close() : first.close();
          });
    }

    private synchronized void onClosed() {
      var _ = add(-held);
      isClosed = true;
      shares.remove(channel, this);
    }
  }
}
