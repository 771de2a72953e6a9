package dev.trivet.replicate.transport;

import dev.trivet.replicate.log.RaftInvariants;
import dev.trivet.replicate.snapshot.SnapshotDirectories;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sits between the network and Ratis. It rejects requests for another node, because a new
 * incarnation may reuse an address and must not vote or acknowledge for the old one. It checks
 * {@link RaftInvariants} before each response, and keeps the transfers of snapshots apart.
 */
public final class RaftRpcGuard {
  private static final Logger LOG = LoggerFactory.getLogger(RaftRpcGuard.class);

  private final RaftServer server;
  private final RaftInvariants invariants;
  private final SnapshotDirectories snapshots;

  /**
   * Held while a chunk is processed: a leader whose connection broke restarts the transfer while
   * the last chunk of its first attempt may still be installing.
   */
  private final Object installing = new Object();

  /** Ratis's id of the transfer whose files are being collected. Guarded by the lock above. */
  private String transfer = "";

  RaftRpcGuard(RaftServer server, RaftInvariants invariants, SnapshotDirectories snapshots) {
    this.server = server;
    this.invariants = invariants;
    this.snapshots = snapshots;
  }

  /** This node's current term. */
  long term() {
    return invariants.division().getInfo().getCurrentTerm();
  }

  RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    admit(request.getServerRequest());
    RequestVoteReplyProto response = server.requestVote(request);
    invariants.beforeVoteResponse(request, response);
    return response;
  }

  StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    admit(request.getServerRequest());
    return server.startLeaderElection(request);
  }

  /**
   * Returns once the entries are in the log's memory. The response follows when they are synced.
   */
  CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    admit(request.getServerRequest());
    CompletableFuture<AppendEntriesReplyProto> response = server.appendEntriesAsync(request);
    invariants.afterAppend(request);
    return response.thenApply(reply -> checked(request.getLeaderTerm(), reply));
  }

  private AppendEntriesReplyProto checked(long leaderTerm, AppendEntriesReplyProto reply) {
    try {
      if (reply.getResult() == AppendResult.SUCCESS) {
        invariants.beforeAcknowledgement(leaderTerm, reply.getMatchIndex());
      } else {
        invariants.beforeResponse(reply.getTerm());
      }
    } catch (IOException e) {
      throw new CompletionException(e);
    }
    // Ratis repeats the leader's commit index, although it has committed only what it has synced.
    long commit = invariants.division().getRaftLog().getLastCommittedIndex();
    return reply.getFollowerCommit() <= commit
        ? reply
        : reply.toBuilder().setFollowerCommit(commit).build();
  }

  /** If this throws, the leader sends the snapshot again. */
  InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
      throws IOException {
    admit(request.getServerRequest());
    SnapshotChunkProto chunk = request.getSnapshotChunk();
    long members = request.getLastRaftConfigurationLogEntryProto().getIndex();
    synchronized (installing) {
      // Ratis rejects the chunk of a deposed leader, which must not disturb the current transfer.
      if (request.getLeaderTerm() >= term()) {
        requireCurrentTransfer(chunk);
        if (chunk.getDone()) {
          invariants.onMembersReceived(members);
        }
      }
      InstallSnapshotReplyProto response = server.installSnapshot(request);
      if (response.getResult() == InstallSnapshotResult.SUCCESS) {
        afterChunk(chunk, members);
      }
      invariants.checkMembers();
      invariants.beforeResponse(response.getTerm());
      return response;
    }
  }

  /** Ratis only counts the chunks, so it would complete one transfer with the count of another. */
  private void requireCurrentTransfer(SnapshotChunkProto chunk) throws IOException {
    if (chunk.getRequestIndex() == 0) {
      LOG.info("a snapshot of {} arrives", TermIndex.valueOf(chunk.getTermIndex()));
      transfer = "";
      snapshots.dropArrivals();
      snapshots.requireRoom(chunk.getTermIndex().getIndex(), chunk.getTotalSize());
      transfer = chunk.getRequestId();
    } else if (!chunk.getRequestId().equals(transfer)) {
      throw new IOException("another transfer of a snapshot has begun meanwhile");
    }
  }

  /**
   * The last chunk's files were synced before they were put in place: see ReplicatedState.pause.
   */
  private void afterChunk(SnapshotChunkProto chunk, long members) throws IOException {
    if (chunk.getDone()) {
      if (members <= chunk.getTermIndex().getIndex()) {
        invariants.onMembersCommitted(members);
      }
      LOG.info("the snapshot of {} is in place", TermIndex.valueOf(chunk.getTermIndex()));
      return;
    }
    for (FileChunkProto file : chunk.getFileChunksList()) {
      if (file.getDone()) {
        snapshots.forceArrival(chunk.getRequestId(), file.getFilename());
      }
    }
  }

  private void admit(RaftRpcRequestProto request) throws IOException {
    RaftPeerId meant = RaftPeerId.valueOf(request.getReplyId());
    if (!meant.equals(server.getId())) {
      throw new IOException("the call is for " + meant + ", this node is " + server.getId());
    }
    invariants.requireIntact();
  }
}
