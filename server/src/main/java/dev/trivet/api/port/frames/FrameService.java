package dev.trivet.api.port.frames;

import io.grpc.Attributes;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;

/**
 * What a port serves on framed connections. Methods may block.
 *
 * @deprecated remains for programs that were compiled against 0.3.0
 */
@Deprecated
public interface FrameService extends dev.trivet.peer.internal.frames.FrameService {
  /** This member's "name@incarnation". */
  @Override
  String identity();

  /**
   * Authenticates a new connection.
   *
   * @param token empty if the client sent none
   */
  @Override
  Requests open(String token, Attributes connection);

  /** Serves one connection, on its thread. */
  @SuppressWarnings("FunctionalInterfaceClash") // Both forms of handle do the same.
  interface Requests extends dev.trivet.peer.internal.frames.FrameService.Requests {
    /** Called before each request. A rejection closes the connection. */
    @Override
    void authenticate();

    /**
     * Returns the response to a request.
     *
     * @param buffers lends a direct buffer of a given size until the response has been sent
     */
    ByteBuffer handle(int type, ByteBuffer payload, IntFunction<ByteBuffer> buffers);

    @Override
    default ByteBuffer handle(int type, ByteBuffer payload, Buffers buffers) {
      IntFunction<ByteBuffer> lender = buffers;
      return handle(type, payload, lender);
    }
  }
}
