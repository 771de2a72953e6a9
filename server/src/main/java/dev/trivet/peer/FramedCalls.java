package dev.trivet.peer;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.trivet.proto.peer.PeersGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.Set;

/**
 * The streams that every commit waits for. Each has a framed connection of its own instead of
 * HTTP/2, and both of its ends look like a gRPC call: {@link FramedCall} and {@link ServedCall}.
 *
 * <p>They have no metadata, deadline or flow control of their own. The handshake has checked the
 * caller, and the callers have windows and timeouts.
 */
final class FramedCalls {
  private static final Set<String> METHODS =
      Set.of(
          PeersGrpc.getAppendMethod().getFullMethodName(),
          PeersGrpc.getProposeManyMethod().getFullMethodName());

  private FramedCalls() {}

  static boolean carries(MethodDescriptor<?, ?> method) {
    return METHODS.contains(method.getFullMethodName());
  }

  static byte[] encode(Object message) {
    return ((MessageLite) message).toByteArray();
  }

  static <M> M decode(MethodDescriptor.Marshaller<M> marshaller, ByteString bytes)
      throws InvalidProtocolBufferException {
    PrototypeMarshaller<M> messages = (PrototypeMarshaller<M>) marshaller;
    MessageLite prototype = (MessageLite) requireNonNull(messages.getMessagePrototype());
    return messages.getMessageClass().cast(prototype.getParserForType().parseFrom(bytes));
  }
}
