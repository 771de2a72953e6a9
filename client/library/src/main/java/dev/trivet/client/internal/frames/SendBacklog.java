package dev.trivet.client.internal.frames;

import java.util.concurrent.Semaphore;

/**
 * Limits the bytes that one connection queues for a full socket. One node can take only a third of
 * the process's limit, so a hanging node does not affect the others. Thread-safe.
 */
final class SendBacklog {
  private static final int CONNECTION_BYTES = 4 << 20;
  private static final int NODE_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 16, CONNECTION_BYTES, 32 << 20);
  private static final Semaphore PROCESS = new Semaphore(3 * NODE_BYTES);

  private final Semaphore node;
  private int held;
  private boolean isClosed;

  SendBacklog(Semaphore node) {
    this.node = node;
  }

  static Semaphore newNodeLimit() {
    return new Semaphore(NODE_BYTES);
  }

  /** Returns false, and changes nothing, if a limit would be exceeded. */
  synchronized boolean resize(int bytes) {
    int more = bytes - held;
    if (more < 0) {
      node.release(-more);
      PROCESS.release(-more);
    } else if (more > 0) {
      if (isClosed || bytes > CONNECTION_BYTES || !node.tryAcquire(more)) {
        return false;
      }
      if (!PROCESS.tryAcquire(more)) {
        node.release(more);
        return false;
      }
    }
    held = bytes;
    return true;
  }

  synchronized void close() {
    isClosed = true;
    resize(0);
  }
}
