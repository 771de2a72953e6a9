package dev.trivet.frames;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;

/** Queues frames and writes them as far as the socket allows. Not thread-safe. */
public final class FrameWriter {
  private final Transport transport;
  private final ByteBuffer output;

  /** Copies, which precede all of {@link #borrowed}. */
  private final Queue<ByteBuffer> owned = new ArrayDeque<>();

  private final Queue<ByteBuffer> borrowed = new ArrayDeque<>();
  private int ownedBytes;

  /**
   * @param buffer direct; a frame that fits into it takes one system call
   */
  public FrameWriter(Transport transport, ByteBuffer buffer) {
    this.transport = transport;
    this.output = buffer.limit(0);
  }

  /**
   * Queues a frame. The parts' positions stay as they are, and their bytes must not change until
   * they are flushed or {@link #copyUnsent copied}.
   */
  public void add(int type, ByteBuffer... parts) {
    borrowed.add(Frames.header(type, parts));
    for (ByteBuffer part : parts) {
      borrowed.add(part.duplicate());
    }
  }

  /** Returns whether everything has been written. */
  public boolean flush() throws IOException {
    while (drain(output)) {
      ByteBuffer next = owned.isEmpty() ? borrowed.peek() : owned.peek();
      if (next == null) {
        return transport.flush();
      }
      if (next.isDirect() && next.remaining() > output.capacity() && !drain(next)) {
        return false;
      }
      gather();
    }
    return false;
  }

  /** The memory that the queue takes once it has been {@link #copyUnsent copied}. */
  public int queuedBytes() {
    int bytes = ownedBytes;
    for (ByteBuffer part : borrowed) {
      bytes += part.remaining();
    }
    return bytes;
  }

  /** Copies what is still queued, so that the caller may reuse its buffers. */
  public void copyUnsent() {
    if (!borrowed.isEmpty()) {
      ByteBuffer copy = ByteBuffer.allocate(queuedBytes() - ownedBytes);
      borrowed.forEach(copy::put);
      borrowed.clear();
      owned.add(copy.flip());
      ownedBytes += copy.capacity();
    }
  }

  private void gather() {
    output.clear();
    while (!owned.isEmpty() && moveAll(owned.element())) {
      ownedBytes -= owned.remove().capacity();
    }
    while (owned.isEmpty() && !borrowed.isEmpty() && moveAll(borrowed.element())) {
      borrowed.remove();
    }
    output.flip();
  }

  private boolean moveAll(ByteBuffer part) {
    Frames.move(part, output);
    return !part.hasRemaining();
  }

  private boolean drain(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      if (transport.write(bytes) == 0) {
        return false;
      }
    }
    return true;
  }
}
