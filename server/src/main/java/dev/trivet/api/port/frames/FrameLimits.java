package dev.trivet.api.port.frames;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.Frames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;

/** Limits the threads and the shared buffers of framed connections. Thread-safe. */
final class FrameLimits {
  /** At most 33 MiB of shared buffers. */
  static final FrameLimits PROCESS = new FrameLimits(512, 96, 20);

  private static final int MEDIUM_BYTES = 128 << 10;
  private static final long WAIT_SECONDS = 5;

  /** One permit for each connection that is being authenticated. */
  final Semaphore handshakes;

  /** One permit for each authenticated connection, and so for each thread. */
  final Semaphore connections;

  private final Pool medium;
  private final Pool large;

  private record Pool(int bytes, Semaphore permits, Deque<ByteBuffer> free) {
    Pool(int bytes, int count) {
      this(bytes, new Semaphore(count, true), new ConcurrentLinkedDeque<>());
    }
  }

  FrameLimits(int maxConnections, int mediumBuffers, int largeBuffers) {
    handshakes = new Semaphore(maxConnections);
    connections = new Semaphore(maxConnections);
    medium = new Pool(MEDIUM_BYTES, mediumBuffers);
    large = new Pool(Frames.MAX_PAYLOAD_BYTES, largeBuffers);
  }

  /** Waits for a buffer, and throws TOO_MANY_REQUESTS if none becomes free. */
  ByteBuffer take(int bytes) {
    Frames.requireLength(bytes, Frames.MAX_PAYLOAD_BYTES);
    Pool pool = poolFor(bytes);
    if (!Uninterruptibles.tryAcquireUninterruptibly(
        pool.permits(), Duration.ofSeconds(WAIT_SECONDS))) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("all buffers for large frames are in use");
    }
    ByteBuffer buffer = pool.free().poll();
    return (buffer == null ? ByteBuffer.allocateDirect(pool.bytes()) : buffer).clear().limit(bytes);
  }

  void release(ByteBuffer buffer) {
    Pool pool = poolFor(buffer.capacity());
    pool.free().push(buffer);
    pool.permits().release();
  }

  private Pool poolFor(int bytes) {
    return bytes <= MEDIUM_BYTES ? medium : large;
  }
}
