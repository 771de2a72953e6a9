package dev.trivet.peer.frames;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A connection on which both sides send frames whenever they like. Confined to the connection's
 * thread, except for {@link #wakeUp}.
 */
public interface FrameStream {
  /**
   * The next payload, which is valid until the next call; null if none has arrived.
   *
   * @throws java.io.EOFException if the other side has closed the connection
   */
  @Nullable ByteBuffer poll() throws IOException;

  /** Of the frame that was returned last. */
  int type();

  /** Queues a frame, whose parts must not change until it is flushed. */
  void add(int type, ByteBuffer... parts);

  /** Sends the queued frames. Fails if the other side takes too long to read them. */
  void flush() throws IOException;

  /** Waits for input, a wake-up or the timeout. Must follow a poll that returned null. */
  void await(long timeoutNanos);

  /** Ends the current or the next wait. Never blocks, and may be called after the end. */
  void wakeUp();
}
