package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import dev.trivet.ratis.Replaces;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Forgets a transfer of the leadership that has failed at once. Ratis keeps it pending, and rejects
 * all writes for as long as the node leads.
 */
@NullMarked
final class FailedTransfer {
  private FailedTransfer() {}

  @Replaces("TransferLeadership#start")
  static CompletableFuture<RaftClientReply> startOrForget(
      TransferLeadership transfer, LeaderStateImpl leader, TransferLeadershipRequest request) {
    CompletableFuture<RaftClientReply> reply;
    try {
      reply = start(transfer, leader, request);
    } catch (RuntimeException e) {
      transfer.complete(new TransferLeadership.Result(e));
      throw e;
    }
    TransferLeadership.PendingRequest current = pending(transfer).get();
    if (current != null && current.getReplyFuture().isDone()) {
      var _ = pending(transfer).compareAndSet(current, null);
    }
    return reply;
  }

  @Accesses("TransferLeadership#start")
  private static native CompletableFuture<RaftClientReply> start(
      TransferLeadership transfer, LeaderStateImpl leader, TransferLeadershipRequest request);

  @Accesses("TransferLeadership#pending")
  private static native AtomicReference<TransferLeadership.@Nullable PendingRequest> pending(
      TransferLeadership transfer);
}
