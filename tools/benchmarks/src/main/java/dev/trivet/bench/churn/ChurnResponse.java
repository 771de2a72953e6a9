package dev.trivet.bench.churn;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.trivet.bench.wire.Receiver;
import dev.trivet.bench.wire.WireConnection;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Receives the response of a unary call.
 *
 * @param <A> the response's type
 */
final class ChurnResponse<A extends MessageLite> implements Receiver {
  private final PrototypeMarshaller<A> type;
  private final Consumer<A> succeeded;
  private final Consumer<String> failed;
  private A response;

  private ChurnResponse(
      PrototypeMarshaller<A> type, Consumer<A> succeeded, Consumer<String> failed) {
    this.type = type;
    this.response = Objects.requireNonNull(type.getMessagePrototype());
    this.succeeded = succeeded;
    this.failed = failed;
  }

  /**
   * Begins a call.
   *
   * @param failed receives the error; the call may still have taken effect
   */
  static <Q extends MessageLite, A extends MessageLite> void call(
      WireConnection connection,
      MethodDescriptor<Q, A> method,
      Q request,
      Consumer<A> succeeded,
      Consumer<String> failed) {
    var type = (PrototypeMarshaller<A>) method.getResponseMarshaller();
    connection.unary(
        method.getFullMethodName(),
        request.toByteArray(),
        new ChurnResponse<>(type, succeeded, failed));
  }

  @Override
  public void message(ByteBuffer message) {
    try {
      response = type.getMessageClass().cast(response.getParserForType().parseFrom(message));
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
