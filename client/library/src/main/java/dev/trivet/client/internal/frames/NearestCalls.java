package dev.trivet.client.internal.frames;

import dev.trivet.client.internal.routing.NearestNode;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Sends idempotent requests to the nearest working node or to a partition's holder, over
 * connections that all threads of a client share. A node that fails is avoided until it accepts a
 * connection in the background. Thread-safe.
 */
public final class NearestCalls {
  /** No node served the request. */
  public static final int UNSERVED = -1;

  private static final int MAX_CONNECTIONS = 32;
  private static final int MAX_IDLE = 2 * MAX_CONNECTIONS;
  static final int MAX_NODES_PER_CALL = 2;
  static final Duration TIMEOUT = Duration.ofSeconds(2);
  static final Duration AVOID_UNREACHABLE = Duration.ofSeconds(3);

  /** Longer, because a node with a hanging disk still accepts connections. */
  static final Duration AVOID_FAILING = Duration.ofSeconds(30);

  /** Rejections that another node may not make. */
  static final Set<ErrorCode> NODE_FAULTS =
      EnumSet.of(
          ErrorCode.DEADLINE_EXCEEDED,
          ErrorCode.NO_LEADER,
          ErrorCode.OUTCOME_UNKNOWN,
          ErrorCode.STOPPING,
          ErrorCode.UNIMPLEMENTED);

  private final FrameClient client;
  private final NearestNode routing;
  private final HolderRoutes holders;
  private final Semaphore permits = new Semaphore(MAX_CONNECTIONS);

  /** The most recently used comes first, since its thread on the node has the warmest caches. */
  private final ConcurrentLinkedDeque<FrameConnection> idle = new ConcurrentLinkedDeque<>();

  /** When to probe each avoided endpoint. */
  private final Map<String, Long> avoided = new ConcurrentHashMap<>();

  NearestCalls(FrameClient client, NearestNode routing) {
    this.client = client;
    this.routing = routing;
    this.holders = new HolderRoutes(client);
  }

  /**
   * The endpoint of a working holder of a partition; empty if the nearest node is one, or none is
   * known. Does not block.
   */
  public String holderOf(int partition) {
    String nearest = choose();
    List<String> all = nearest == null ? List.of() : holders.holders(partition, nearest);
    if (all.isEmpty() || all.contains(nearest)) {
      return "";
    }
    List<String> usable = all.stream().filter(this::isUsable).toList();
    return usable.isEmpty() ? "" : usable.get(partition % usable.size());
  }

  /**
   * Receives a response into a buffer, from its position, which does not move.
   *
   * @return the response's length, or {@link #UNSERVED}, after which the caller uses gRPC
   * @throws TrivetException the node's rejection
   */
  public int call(int type, ByteBuffer request, ByteBuffer target) {
    return call("", type, request, target);
  }

  /**
   * The same, but tries a holder first.
   *
   * @param holder from {@link #holderOf}
   */
  public int call(String holder, int type, ByteBuffer request, ByteBuffer target) {
    if (!permits.tryAcquire()) {
      return UNSERVED;
    }
    try {
      int length = UNSERVED;
      for (int i = 0; i < MAX_NODES_PER_CALL && length == UNSERVED; i++) {
        String endpoint = i == 0 && !holder.isEmpty() ? holder : choose();
        if (endpoint == null || Thread.currentThread().isInterrupted()) {
          break;
        }
        length = callAt(endpoint, takeIdle(endpoint), type, request, target);
      }
      return length;
    } finally {
      permits.release();
    }
  }

  private int callAt(
      String endpoint,
      @Nullable FrameConnection reused,
      int type,
      ByteBuffer request,
      ByteBuffer target) {
    FrameConnection connection = reused == null ? connect(endpoint) : reused;
    if (connection == null) {
      return UNSERVED;
    }
    try {
      return connection.callInto(type, TIMEOUT, request, target);
    } catch (TrivetException e) {
      if (NODE_FAULTS.contains(e.code())) {
        avoid(
            endpoint, e.code() == ErrorCode.DEADLINE_EXCEEDED ? AVOID_FAILING : AVOID_UNREACHABLE);
      } else if (connection.isOpen()) {
        throw e;
      } else if (reused != null) {
        // The node closed it while it was idle, or its token has expired.
        return callAt(endpoint, null, type, request, target);
      } else {
        avoid(endpoint, AVOID_UNREACHABLE);
      }
      return UNSERVED;
    } finally {
      if (connection.isOpen()) {
        idle.push(connection);
      }
    }
  }

  private @Nullable FrameConnection takeIdle(String endpoint) {
    for (FrameConnection connection : idle) {
      if (connection.endpoint().equals(endpoint) && idle.remove(connection)) {
        return connection;
      }
    }
    // Connections to other nodes are only worth their threads while reads go to holders.
    int kept = holders.isEmpty() ? 0 : MAX_IDLE;
    FrameConnection oldest;
    while (idle.size() > kept && (oldest = idle.pollLast()) != null) {
      oldest.close();
    }
    return null;
  }

  private @Nullable FrameConnection connect(String endpoint) {
    try {
      return client.connect(endpoint, TIMEOUT);
    } catch (TrivetException e) {
      avoid(endpoint, AVOID_UNREACHABLE);
      return null;
    }
  }

  @Nullable String choose() {
    String preferred = routing.preferred();
    if (!preferred.isEmpty() && isUsable(preferred)) {
      return preferred;
    }
    return routing.knownEndpoints().stream().filter(this::isUsable).findFirst().orElse(null);
  }

  private boolean isUsable(String endpoint) {
    Long due = avoided.get(endpoint);
    if (due != null
        && System.nanoTime() - due > 0
        && avoided.replace(endpoint, due, System.nanoTime() + AVOID_FAILING.toNanos())) {
      BackgroundThreads.named("trivet-frames-probe").start(() -> probe(endpoint));
    }
    return due == null;
  }

  private void probe(String endpoint) {
    FrameConnection connection = connect(endpoint);
    if (connection != null) {
      connection.close();
      avoided.remove(endpoint);
    }
  }

  void avoid(String endpoint, Duration time) {
    avoided.put(endpoint, System.nanoTime() + time.toNanos());
  }
}
