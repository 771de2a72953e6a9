package dev.trivet.replicate.transport;

import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;

/**
 * Ratis's server-to-server service, defined for the gRPC library that nodes already use. Ratis
 * bundles a shaded copy of gRPC, which costs memory and startup time. The two are wire-compatible.
 *
 * <p>Source: {@code RaftServerProtocolService} in Apache Ratis's {@code Grpc.proto}.
 */
final class RaftWire {
  static final String SERVICE = "ratis.grpc.RaftServerProtocolService";

  static final MethodDescriptor<RequestVoteRequestProto, RequestVoteReplyProto> REQUEST_VOTE =
      method(
          "requestVote",
          MethodType.UNARY,
          RequestVoteRequestProto.parser(),
          RequestVoteReplyProto.parser());

  static final MethodDescriptor<StartLeaderElectionRequestProto, StartLeaderElectionReplyProto>
      START_ELECTION =
          method(
              "startLeaderElection",
              MethodType.UNARY,
              StartLeaderElectionRequestProto.parser(),
              StartLeaderElectionReplyProto.parser());

  static final MethodDescriptor<AppendEntriesRequestProto, AppendEntriesReplyProto> APPEND =
      method(
          "appendEntries",
          MethodType.BIDI_STREAMING,
          AppendEntriesRequestProto.parser(),
          AppendEntriesReplyProto.parser());

  private RaftWire() {}

  private static <Q extends MessageLite, A extends MessageLite> MethodDescriptor<Q, A> method(
      String name, MethodType type, Parser<Q> requests, Parser<A> responses) {
    return MethodDescriptor.newBuilder(new Messages<>(requests), new Messages<>(responses))
        .setType(type)
        .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, name))
        .build();
  }

  private record Messages<T extends MessageLite>(Parser<T> parser)
      implements MethodDescriptor.Marshaller<T> {
    @Override
    public InputStream stream(T message) {
      return new ByteArrayInputStream(message.toByteArray());
    }

    @Override
    public T parse(InputStream stream) {
      try {
        return parser.parseFrom(stream);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
