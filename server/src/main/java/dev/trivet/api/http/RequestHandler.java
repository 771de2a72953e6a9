package dev.trivet.api.http;

import io.netty.buffer.ByteBuf;

/**
 * Serves one request of an {@link HttpConnection}, and ends it with {@link HttpConnection#finish}.
 * Called on the event loop, so it must not block. It is not called after it has finished.
 */
public interface RequestHandler {
  /** The head is well formed. */
  default void onHead() {}

  /** Takes ownership of the body's next chunk, which may be empty. */
  void onBody(ByteBuf chunk, boolean isLast);

  /** The head or body is malformed or truncated, and nothing more will arrive. */
  void onMalformed(Throwable cause);

  /** All that has been received so far was delivered. */
  default void onReadComplete() {}

  /** The socket accepts writes again. */
  default void onWritable() {}

  /** The connection was closed. */
  void onClosed();

  /** Whether to pause reading. Call {@link HttpConnection#updateReading} once there is room. */
  boolean isFull();

  /** Whether the idle timeout applies to the body's next chunk. */
  default boolean isAwaitingBody() {
    return false;
  }
}
