package dev.trivet.api.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import org.jspecify.annotations.Nullable;

/**
 * Turns the body of one HTTP request into the requests of a call. A method that takes one request
 * gets the complete body in one piece. Used by one thread at a time; an exception ends the call.
 */
public interface RequestDecoder<Q extends Message> {
  void add(ByteString piece);

  /** The next complete request, or null if more of the body is needed. */
  @Nullable Q next();

  /** The heap that the undecoded bytes and the request of the last {@link #next} take. */
  default long heldBytes() {
    return 0;
  }

  /** Called at the end of a streamed body. */
  default void requireNothingLeft() {}
}
