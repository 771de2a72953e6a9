package dev.trivet.bench.wire;

import java.nio.ByteBuffer;

/** Receives a call's results. Called on the client's thread, so it must not block. */
public interface Receiver {
  /** One response message. The buffer is valid until this returns. */
  default void message(ByteBuffer message) {}

  /**
   * The call has ended.
   *
   * @param failure empty if it succeeded; otherwise gRPC's code and text, or the transport error
   */
  void ended(String failure);
}
