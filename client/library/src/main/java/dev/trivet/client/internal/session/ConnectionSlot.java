package dev.trivet.client.internal.session;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.frames.SocketMessages;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.client.internal.threads.MountThreads;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps at most one connection of a session, and moves it to the node that is wanted whenever that
 * can be reached. Thread-safe.
 */
final class ConnectionSlot {
  private static final Duration CONNECT = Duration.ofSeconds(2);

  /** Outlasts the election after which the client knows another leader. */
  private static final Duration AVOID_FAILED = Duration.ofSeconds(3);

  /** For a proxy, or a node that has no room for more connections. */
  private static final Duration AVOID_UNSUPPORTED = Duration.ofSeconds(30);

  private record Open(String endpoint, SessionConnection connection) {}

  private final FrameClient frames;
  private final Supplier<String> wanted;
  private final BooleanSupplier isOver;

  /** Held while a connection is being opened. */
  private final ReentrantLock connecting = new ReentrantLock();

  private final AtomicBoolean isMoving = new AtomicBoolean();

  /** Until when each endpoint is not tried. */
  private final Map<String, Long> avoided = new ConcurrentHashMap<>();

  private final AtomicReference<@Nullable Open> open = new AtomicReference<>();

  /**
   * @param wanted an endpoint; empty for any
   * @param isOver whether the session has ended
   */
  ConnectionSlot(FrameClient frames, Supplier<String> wanted, BooleanSupplier isOver) {
    this.frames = frames;
    this.wanted = wanted;
    this.isOver = isOver;
  }

  /** The open connection; null if there is none. Does not block. */
  @Nullable SessionConnection current() {
    Open present = open.get();
    if (present == null) {
      return null;
    }
    if (present.connection().hasFailed() && open.compareAndSet(present, null)) {
      avoid(present.endpoint(), AVOID_FAILED);
    }
    return present.connection().isOpen() ? present.connection() : null;
  }

  /** Whether the open connection goes to this endpoint. */
  boolean isAt(String endpoint) {
    Open present = open.get();
    return present != null && present.connection().isOpen() && present.endpoint().equals(endpoint);
  }

  /** As {@link #current}, but first connects to any node if it must. Blocks. */
  @Nullable SessionConnection connectToAny(long deadlineNanos) {
    SessionConnection present = current();
    if (present != null) {
      return present;
    }
    connecting.lock();
    try {
      for (String endpoint : frames.endpoints()) {
        if (current() == null && isUsable(endpoint) && deadlineNanos - System.nanoTime() > 0) {
          connect(endpoint);
        }
      }
      return current();
    } finally {
      connecting.unlock();
    }
  }

  /** Starts to connect to the wanted node, unless the connection goes there. Does not block. */
  void moveIfDue() {
    String endpoint = wanted.get();
    if (!endpoint.isEmpty()
        && !isAt(endpoint)
        && isUsable(endpoint)
        && isMoving.compareAndSet(false, true)) {
      BackgroundThreads.named("volume-connect").start(() -> moveTo(endpoint));
    }
  }

  private void moveTo(String endpoint) {
    connecting.lock();
    try {
      var _ = current();
      if (!isAt(endpoint) && isUsable(endpoint)) {
        connect(endpoint);
      }
    } finally {
      connecting.unlock();
      isMoving.set(false);
    }
  }

  /** The calls on the previous connection fail, and are retried on the new one. */
  @GuardedBy("connecting") private void connect(String endpoint) {
    SessionConnection connection;
    try {
      connection = new SessionConnection(SocketMessages.open(frames, endpoint, CONNECT));
    } catch (TrivetException e) {
      // gRPC takes over if no node is left, and reports the cause.
      boolean isUnsupported =
          e.code() == ErrorCode.UNIMPLEMENTED || e.code() == ErrorCode.TOO_MANY_REQUESTS;
      avoid(endpoint, isUnsupported ? AVOID_UNSUPPORTED : AVOID_FAILED);
      return;
    }
    Open previous = open.getAndSet(new Open(endpoint, connection));
    Runnable receiver = () -> connection.receiveUntilClosed(() -> tick(connection));
    MountThreads.unstarted("volume-connection", receiver).start();
    if (previous != null) {
      previous.connection().close();
    }
  }

  private void tick(SessionConnection connection) {
    if (isOver.getAsBoolean()) {
      connection.close();
    } else {
      moveIfDue();
    }
  }

  private void avoid(String endpoint, Duration time) {
    avoided.put(endpoint, System.nanoTime() + time.toNanos());
  }

  private boolean isUsable(String endpoint) {
    long now = System.nanoTime();
    avoided.values().removeIf(until -> until - now < 0);
    return !avoided.containsKey(endpoint) && !isOver.getAsBoolean();
  }
}
