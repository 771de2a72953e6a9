package dev.trivet.frames;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.sessions.MountSessionsGrpc;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import io.grpc.MethodDescriptor;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The frames of a session's connection. After the empty response to {@link #OPEN}, either side
 * sends whenever it likes, and responses come in any order.
 *
 * <p>Every payload begins with a number of 8 bytes, which the client chooses for a request and the
 * node repeats in its response. A protocol message follows. One that is longer than {@link
 * #PART_BYTES} begins with {@link #PART} frames, and no other frame comes between them.
 *
 * <p>A {@link Frames#ERROR} has no number, and ends the connection.
 */
public final class SessionFrames {
  /** The only frame of these that is sent as an ordinary request. It is empty. */
  public static final int OPEN = 32;

  public static final int PART = 33;
  public static final int RESULT = 34;

  /** Carries the text of a {@link Frames#ERROR}, and ends a call or a subscription. */
  public static final int FAILURE = 35;

  /** Carries a {@code FollowChangesRequest}, and replaces the connection's subscription. */
  public static final int SUBSCRIBE = 36;

  /** Carries the next {@code ChangeFeed} of a subscription. One comes at least every second. */
  public static final int FEED = 37;

  /**
   * Its number is a position in the subscription's feed. It may carry a {@code PartlySeen}, and has
   * no response.
   */
  public static final int ACKNOWLEDGE = 38;

  public static final int PART_BYTES = 16 << 10;

  /** As for a gRPC message. */
  public static final int MAX_MESSAGE_BYTES = 4 << 20;

  private static final int FIRST_CALL = 64;

  /** The types of calls follow {@link #FIRST_CALL} in this order, so only append. */
  private static final List<MethodDescriptor<?, ?>> CALLS =
      List.of(
          VolumesGrpc.getMutateMethod(),
          VolumesGrpc.getGetVolumeMethod(),
          VolumesGrpc.getLookupMethod(),
          VolumesGrpc.getGetAttributesMethod(),
          VolumesGrpc.getGetXattrsMethod(),
          VolumesGrpc.getReadDirectoryMethod(),
          VolumesGrpc.getSeekMethod(),
          SharedMountsGrpc.getFollowChangesMethod(),
          SharedMountsGrpc.getReadSharedMethod(),
          SharedMountsGrpc.getUpdateMountMethod(),
          MountSessionsGrpc.getRequestLocksMethod());

  /** Receives the frames of a message. The parts' bytes never change. */
  public interface Sink {
    void add(int type, ByteBuffer... parts);
  }

  private SessionFrames() {}

  /** The type of the frame that calls a method; -1 if only gRPC serves it. */
  public static int typeOf(MethodDescriptor<?, ?> method) {
    int index = CALLS.indexOf(method);
    return index < 0 ? -1 : FIRST_CALL + index;
  }

  /** The parser of a method's responses. */
  @SuppressWarnings("unchecked") // A message's parser returns the same type.
  public static <T> Parser<T> parserOf(MethodDescriptor.Marshaller<T> marshaller) {
    T prototype = ((MethodDescriptor.PrototypeMarshaller<T>) marshaller).getMessagePrototype();
    return (Parser<T>) ((MessageLite) requireNonNull(prototype)).getParserForType();
  }

  /** Divides a message into frames. */
  public static void write(int type, long number, ByteBuffer message, Sink sink) {
    ByteBuffer header = ByteBuffer.allocate(Long.BYTES).putLong(0, number);
    int at = message.position();
    for (; message.limit() - at > PART_BYTES; at += PART_BYTES) {
      sink.add(PART, header, message.slice(at, PART_BYTES));
    }
    sink.add(type, header, message.slice(at, message.limit() - at));
  }
}
