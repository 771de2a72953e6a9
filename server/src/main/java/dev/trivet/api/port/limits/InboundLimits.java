package dev.trivet.api.port.limits;

import dev.trivet.api.edge.SharedBudget;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.concurrent.Semaphore;

/**
 * Limits what clients, authenticated or not, can make a node hold: connections, and bytes of gRPC
 * and WebSocket messages that have not arrived completely. Those bytes are in direct memory, which
 * the connections between nodes need too. Thread-safe.
 */
public final class InboundLimits {
  /** The largest gRPC message, HTTP request body or WebSocket message. */
  public static final int MAX_BODY_BYTES = 4 << 20;

  /**
   * Shared by all client ports. The bytes are a quarter of a node's direct memory, because the
   * buffers that hold them can be twice as large. The resets leave room for 10,000 watches that are
   * cancelled at once.
   */
  public static final InboundLimits PROCESS = new InboundLimits(48 << 20, 16_384, 20_000);

  public static final int RESET_WINDOW_SECONDS = 10;

  /** Messages up to this size may exceed the budget by a reserve, so that they are still served. */
  private static final int SMALL_BYTES = 16 << 10;

  private static final int RESERVE_BYTES = 8 << 20;
  private static final AttributeKey<InboundLimits> KEY =
      AttributeKey.valueOf(InboundLimits.class, "limits");

  private final SharedBudget budget;
  private final Semaphore connections;
  private final int maxResets;

  InboundLimits(long maxBytes, int maxConnections, int maxResets) {
    this.budget = new SharedBudget(maxBytes);
    this.connections = new Semaphore(maxConnections);
    this.maxResets = maxResets;
  }

  /** The limits that admitted a connection. */
  public static InboundLimits of(Channel channel) {
    return channel.attr(KEY).get();
  }

  /** Counts a connection until it closes. Returns false if there are too many. */
  public boolean admit(Channel channel) {
    channel.attr(KEY).set(this);
    if (!connections.tryAcquire()) {
      return false;
    }
    channel.closeFuture().addListener(_ -> connections.release());
    return true;
  }

  /** How many streams one HTTP/2 connection may reset in a window before it is closed. */
  public int maxResets() {
    return maxResets;
  }

  long bytesHeld() {
    return budget.heldBytes();
  }

  /** For the shares of one connection. */
  public SharedBudget.Account newAccount() {
    return budget.newAccount();
  }

  /** What one stream or WebSocket holds of the budget. Confined to its event loop. */
  public static final class Share {
    private final SharedBudget.Account connection;
    private long held;

    public Share(SharedBudget.Account connection) {
      this.connection = connection;
    }

    /** Changes the share. Returns false, and releases all of it, if that does not fit. */
    public boolean resize(long wanted) {
      if (wanted != held
          && !connection.tryAdd(wanted - held, wanted <= SMALL_BYTES ? RESERVE_BYTES : 0)) {
        release();
        return false;
      }
      held = wanted;
      return true;
    }

    public void release() {
      var _ = resize(0);
    }
  }
}
