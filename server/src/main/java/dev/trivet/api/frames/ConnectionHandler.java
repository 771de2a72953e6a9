package dev.trivet.api.frames;

import dev.trivet.peer.frames.FrameService;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Handles frame types that keep state between the requests of one connection. Confined to its
 * thread.
 */
public interface ConnectionHandler {
  /** As {@link FrameHandler#handle}. */
  ByteBuffer handle(int type, FrameCall call);

  /** As {@link FrameService.Requests#successor}. */
  default FrameService.@Nullable StreamHandler successor() {
    return null;
  }

  /** Called when the connection has ended. */
  void close();
}
