package dev.trivet.replicate.server;

import dev.trivet.replicate.apply.ReplicatedState;
import dev.trivet.replicate.propose.GroupCommit;
import dev.trivet.replicate.propose.PendingProposals;
import dev.trivet.replicate.propose.RaftFailures;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/** Submits the entries of group commit to this node's Ratis server, as an in-process client. */
final class RaftEntrySink implements GroupCommit.EntrySink {
  private final RaftServer.Division division;

  /**
   * The division again, called directly. The server's method would pass the call to another thread.
   */
  private final RaftClientAsynchronousProtocol here;

  private final ReplicatedState replicated;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong lastCall = new AtomicLong();

  RaftEntrySink(RaftServer.Division division, ReplicatedState replicated) {
    this.division = division;
    this.here = (RaftClientAsynchronousProtocol) division;
    this.replicated = replicated;
  }

  @Override
  public CompletableFuture<Void> append(PendingProposals pendingProposals, byte[] entry) {
    long call = lastCall.incrementAndGet();
    RaftClientRequest request = request(call, UnsafeByteOperations.unsafeWrap(entry));
    replicated.offer(call, pendingProposals);
    CompletableFuture<RaftClientReply> reply;
    try {
      reply = here.submitClientRequestAsync(request);
    } catch (IOException | RuntimeException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    return RaftFailures.unwrapped(
        reply.handle((response, failure) -> {
          replicated.withdraw(call);
          Throwable cause = failure == null ? response.getException() : RaftFailures.cause(failure);
          if (cause != null) {
            throw RaftFailures.graded(cause, pendingProposals);
          }
          return null;
        }));
  }

  private RaftClientRequest request(long call, ByteString content) {
    return RaftClientRequest.newBuilder()
        .setClientId(client)
        .setServerId(division.getId())
        // getGroup fails while a learner is promoted, because that member is then listed twice.
        .setGroupId(division.getMemberId().getGroupId())
        .setCallId(call)
        .setMessage(Message.valueOf(content))
        .setType(RaftClientRequest.writeRequestType())
        .build();
  }
}
