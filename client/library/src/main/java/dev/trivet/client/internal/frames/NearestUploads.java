package dev.trivet.client.internal.frames;

import dev.trivet.errors.Effect;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.proto.api.WriteExtentResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Uploads extents to the nearest working node, over pooled connections. It avoids the same nodes as
 * {@link NearestCalls}. Thread-safe.
 */
public final class NearestUploads {
  /** Of each of the two sizes. A node accepts no more at once. */
  private static final int MAX_UPLOADS = 8;

  private static final int OUTPUT_BYTES = 256 << 10;

  /** Rejections that a new connection would get too. */
  private static final Set<ErrorCode> ROUTINE =
      EnumSet.of(ErrorCode.NO_SPACE, ErrorCode.TOO_MANY_REQUESTS);

  private final FrameClient client;
  private final NearestCalls routes;

  /** Commits usually wait for uploads of one frame, so these do not queue behind larger ones. */
  private final Semaphore small = new Semaphore(MAX_UPLOADS, true);

  private final Semaphore large = new Semaphore(MAX_UPLOADS, true);

  /** No more than there are permits, because a connection is opened only if this is empty. */
  private final Deque<FrameConnection> idle = new ConcurrentLinkedDeque<>();

  NearestUploads(FrameClient client, NearestCalls routes) {
    this.client = client;
    this.routes = routes;
  }

  /**
   * Blocks until a majority of nodes has the bytes.
   *
   * @param content its positions do not change
   * @return null if no node that takes framed uploads was reached, after which the caller uses gRPC
   * @throws TrivetException a node's rejection, UNREACHABLE or DEADLINE_EXCEEDED; a retry avoids a
   *     node that has failed
   */
  public @Nullable WriteExtentResponse upload(
      long sessionId, List<ByteBuffer> content, Duration timeout) throws InterruptedException {
    FramedUpload upload = new FramedUpload(sessionId, content, timeout);
    Semaphore permits = upload.sizeBytes() <= ExtentFrames.MAX_DATA_BYTES ? small : large;
    if (!permits.tryAcquire(timeout.toNanos() / 2, TimeUnit.NANOSECONDS)) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("this client has too many uploads in progress");
    }
    try {
      for (int i = 0; i < NearestCalls.MAX_NODES_PER_CALL; i++) {
        String endpoint = routes.choose();
        FrameConnection pooled = endpoint == null ? null : takeIdle(endpoint);
        FrameConnection connection =
            pooled != null || endpoint == null ? pooled : connect(endpoint);
        if (connection != null) {
          return send(upload, connection, pooled != null);
        }
      }
      return null;
    } finally {
      permits.release();
    }
  }

  private @Nullable WriteExtentResponse send(
      FramedUpload upload, FrameConnection connection, boolean isReused)
      throws InterruptedException {
    try {
      WriteExtentResponse response = upload.send(connection);
      idle.push(connection);
      return response;
    } catch (TrivetException e) {
      boolean isReusable =
          connection.isOpen()
              && connection.isFlushed()
              && connection.pending() == 0
              && ROUTINE.contains(e.code());
      if (isReusable) {
        idle.push(connection);
      } else {
        connection.close();
      }
      requireNotInterrupted();
      if (isReused && isAboutCredential(e.code())) {
        // The client's token, password or user may have changed since it connected.
        FrameConnection fresh = connect(connection.endpoint());
        return fresh == null ? null : send(upload, fresh, false);
      }
      if (e.code() == ErrorCode.DEADLINE_EXCEEDED) {
        routes.avoid(connection.endpoint(), NearestCalls.AVOID_FAILING);
      } else if (NearestCalls.NODE_FAULTS.contains(e.code())
          || e.code() == ErrorCode.UNREACHABLE
          || e.code() == ErrorCode.NO_QUORUM_FOR_DATA) {
        routes.avoid(connection.endpoint(), NearestCalls.AVOID_UNREACHABLE);
      }
      throw e;
    }
  }

  private static boolean isAboutCredential(ErrorCode code) {
    return code.effect() == Effect.UNAUTHENTICATED || code == ErrorCode.PERMISSION_DENIED;
  }

  private @Nullable FrameConnection takeIdle(String endpoint) {
    for (FrameConnection pooled = idle.poll(); pooled != null; pooled = idle.poll()) {
      if (pooled.endpoint().equals(endpoint) && isIntact(pooled)) {
        return pooled;
      }
      pooled.close();
    }
    return null;
  }

  private @Nullable FrameConnection connect(String endpoint) throws InterruptedException {
    try {
      return client.connect(endpoint, NearestCalls.TIMEOUT, OUTPUT_BYTES);
    } catch (TrivetException e) {
      requireNotInterrupted();
      routes.avoid(endpoint, NearestCalls.AVOID_UNREACHABLE);
      return null;
    }
  }

  /** A node closes a connection that has been idle for long. */
  private static boolean isIntact(FrameConnection connection) {
    try {
      return connection.poll() == null;
    } catch (TrivetException e) {
      return false;
    }
  }

  private static void requireNotInterrupted() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("interrupted during an upload");
    }
  }
}
