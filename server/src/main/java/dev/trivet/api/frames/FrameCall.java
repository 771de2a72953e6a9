package dev.trivet.api.frames;

import dev.trivet.api.auth.ConnectionCaller;
import dev.trivet.peer.frames.FrameBuffer;
import dev.trivet.peer.frames.FrameService;
import io.grpc.Attributes;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A request. Its buffers are direct, and are reused once the response has been sent.
 *
 * @param payload complete, and with a verified checksum
 * @param buffers lends a buffer of a given size for the response; it holds old bytes
 */
public record FrameCall(
    ConnectionCaller caller,
    Attributes connection,
    ByteBuffer payload,
    IntFunction<ByteBuffer> buffers) {
  /**
   * The pooled buffer that holds the request, which a handler may retain; null if there is none.
   */
  public @Nullable FrameBuffer requestBuffer() {
    return buffers instanceof FrameService.Buffers pooled ? pooled.ofRequest() : null;
  }
}
