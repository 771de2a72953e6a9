package dev.trivet.node.generation;

import dev.trivet.peer.Member;
import dev.trivet.proto.recovery.GenerationReport;
import dev.trivet.replicate.RaftCallGuard;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;

/**
 * Sends a report with every call to the Raft port, and checks it before Ratis sees the call. Two
 * nodes thus compare generations before one votes for the other, and need no third node for that.
 *
 * <p>A call is rejected if either side is behind what the other has seen. That can also hit a call
 * that was overtaken by a newer report; it is retried like a lost one. A call without a report is
 * from release 0.1.0, and passes until {@code LevelRaise} has stopped this node.
 */
public final class GenerationGuard implements RaftCallGuard {
  private static final Metadata.Key<GenerationReport> HEADER =
      Metadata.Key.of(
          "trivet-generation-bin",
          ProtoUtils.metadataMarshaller(GenerationReport.getDefaultInstance()));

  private final Generations generations;

  public GenerationGuard(Generations generations) {
    this.generations = generations;
  }

  @Override
  public Channel outgoing(Member receiver, Channel channel) throws IOException {
    if (generations.isOutdated()) {
      throw new IOException("this node's data directory is outdated");
    }
    Metadata headers = new Metadata();
    headers.put(HEADER, generations.report(receiver.incarnation()));
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public BindableService incoming(BindableService service) {
    return () -> ServerInterceptors.intercept(service, new Check());
  }

  private final class Check implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      GenerationReport report = headers.get(HEADER);
      // Calls that are meant for another node are rejected later, with a better message.
      boolean isBehind =
          report != null && !generations.receive(report) && generations.isForThisNode(report);
      if (isBehind || generations.isOutdated()) {
        call.close(
            Status.UNAVAILABLE.withDescription(
                "the data directory of %s is behind what the other node has seen of it"
                    .formatted(generations.isOutdated() ? "the receiver" : "the caller")),
            new Metadata());
        return new ServerCall.Listener<>() {};
      }
      return next.startCall(call, headers);
    }
  }
}
