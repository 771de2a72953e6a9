package dev.trivet.peer.frames;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import dev.trivet.errors.ErrorCode;
import dev.trivet.frames.Frames;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/** Limits the threads and the shared buffers of a port's framed connections. Thread-safe. */
final class FrameLimits {
  /** At most 34 MiB of shared buffers. */
  static final FrameLimits CLIENTS = new FrameLimits(96, 20, 20, Duration.ofSeconds(5));

  private static final int MAX_CONNECTIONS = 512;

  /** One permit for each connection that is being authenticated. */
  final Semaphore handshakes = new Semaphore(MAX_CONNECTIONS);

  /** One permit for each authenticated connection, and so for each thread. */
  final Semaphore connections = new Semaphore(MAX_CONNECTIONS);

  private final BufferQuota medium;

  /** A share stays while a buffer or a waiting thread refers to it. */
  private final LoadingCache<String, BufferQuota> largeBySender;

  private final Duration timeout;

  private FrameLimits(int mediumBuffers, int largeBuffers, int largePerSender, Duration timeout) {
    BufferQuota large = BufferQuota.large(largeBuffers);
    this.medium = BufferQuota.medium(mediumBuffers);
    this.largeBySender =
        CacheBuilder.newBuilder()
            .weakValues()
            .build(CacheLoader.from(() -> large.share(largePerSender)));
    this.timeout = timeout;
  }

  /**
   * Separate from the clients' limits, so that clients cannot block replication. A node that dies
   * in the middle of its frames holds only half of the large buffers.
   */
  static FrameLimits ofPeers() {
    return new FrameLimits(16, 6, 3, Duration.ofSeconds(10));
  }

  /** Waits for a buffer, and throws TOO_MANY_REQUESTS if none becomes free. */
  FrameBuffer take(String sender, int bytes) {
    Frames.requireLength(bytes, Frames.MAX_PAYLOAD_BYTES);
    BufferQuota quota =
        bytes <= BufferQuota.MEDIUM_BYTES ? medium : largeBySender.getUnchecked(sender);
    FrameBuffer buffer = quota.take(timeout);
    if (buffer == null) {
      throw ErrorCode.TOO_MANY_REQUESTS.exception("all buffers for large frames are in use");
    }
    return buffer;
  }
}
