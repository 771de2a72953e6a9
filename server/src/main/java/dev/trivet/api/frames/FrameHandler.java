package dev.trivet.api.frames;

import java.nio.ByteBuffer;

/** Handles one frame type. Runs on the threads of many connections at once, and may block. */
public interface FrameHandler {
  /**
   * Returns the response, from the buffer's position to its limit.
   *
   * @throws dev.trivet.errors.TrivetException is sent to the client, and the connection stays open
   */
  ByteBuffer handle(FrameCall call);
}
