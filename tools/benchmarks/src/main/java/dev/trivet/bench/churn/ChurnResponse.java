package dev.trivet.bench.churn;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.trivet.bench.wire.Receiver;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Receives the response of a unary call.
 *
 * @param <A> the response's type
 */
final class ChurnResponse<A extends MessageLite> implements Receiver {
  private final Parsing<A> parsing;
  private final Consumer<A> succeeded;
  private final Consumer<String> failed;
  private A response;

  /** Parses a response: a generated class's {@code parseFrom}. */
  interface Parsing<A> {
    A from(ByteBuffer bytes) throws InvalidProtocolBufferException;
  }

  /**
   * Creates a pending response.
   *
   * @param none the response of a call that returns no message
   * @param failed receives the error; the call may still have taken effect
   */
  ChurnResponse(A none, Parsing<A> parsing, Consumer<A> succeeded, Consumer<String> failed) {
    this.response = none;
    this.parsing = parsing;
    this.succeeded = succeeded;
    this.failed = failed;
  }

  @Override
  public void message(ByteBuffer message) {
    try {
      response = parsing.from(message);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to parse a response", e);
    }
  }

  @Override
  public void ended(String failure) {
    if (failure.isEmpty()) {
      succeeded.accept(response);
    } else {
      failed.accept(failure);
    }
  }
}
