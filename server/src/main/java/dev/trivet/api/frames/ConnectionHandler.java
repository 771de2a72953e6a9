package dev.trivet.api.frames;

import dev.trivet.internal.Internal;
import java.nio.ByteBuffer;

/**
 * Handles frame types that keep state between the requests of one connection. Confined to its
 * thread.
 */
@Internal
public interface ConnectionHandler {
  /** As {@link FrameHandler#handle}. */
  ByteBuffer handle(int type, FrameCall call);

  /** Called when the connection has ended. */
  void close();
}
