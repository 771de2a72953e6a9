package dev.trivet.api.volumes;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.trivet.api.edge.ProtobufOverhead;
import dev.trivet.api.edge.RequestMemory;

/**
 * A request from a frame, parsed within the {@link RequestMemory}.
 *
 * @param overheadBytes how much more heap it takes than its bytes
 */
record FramedRequest<Q>(Q message, int overheadBytes) {
  /**
   * @param prototype a protobuf message of the request's type
   * @throws dev.trivet.errors.TrivetException UNREADABLE_REQUEST, REQUEST_TOO_LARGE
   */
  static <Q> FramedRequest<Q> parse(Q prototype, ByteString bytes) {
    Message type = (Message) prototype;
    int overhead =
        ProtobufOverhead.of(type.getDescriptorForType(), bytes.size(), bytes::newCodedInput);
    @SuppressWarnings("unchecked") // A message's parser returns the same type.
    Q message = (Q) RequestMemory.PROCESS.parse(overhead, () -> build(type, bytes));
    return new FramedRequest<>(message, overhead);
  }

  private static Message build(Message prototype, ByteString bytes) {
    try {
      return prototype.getParserForType().parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw ProtobufOverhead.unreadable(e);
    }
  }
}
