package dev.trivet.replicate.transport;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.replicate.log.DurableEntries;
import dev.trivet.replicate.log.DurableVotes;
import dev.trivet.replicate.ratis.AtomicAppend;
import dev.trivet.replicate.ratis.DemotedVoters;
import dev.trivet.replicate.ratis.LearnerTimer;
import dev.trivet.replicate.snapshot.SnapshotDirectories;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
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
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sits between the network and Ratis. It
 *
 * <ul>
 *   <li>rejects requests for another node: a new incarnation may reuse an address, and must not
 *       vote or acknowledge for the old one;
 *   <li>delays responses until the term, the vote, the entries and a received snapshot are on disk;
 *   <li>makes each {@link AtomicAppend append atomic};
 *   <li>clears the "initializing" flag for a joining node that may vote, which Ratis omits for
 *       learners;
 *   <li>stops a learner's {@link LearnerTimer timer} before its promotion;
 *   <li>keeps {@link DemotedVoters} running;
 *   <li>corrects the commit index of a request without a previous entry, for which Ratis commits
 *       one entry too many, possibly another leader's;
 *   <li>corrects the commit index of a response, in which Ratis repeats the leader's although it
 *       has committed only the entries that it has synced.
 * </ul>
 */
public final class RaftRpcGuard implements InvocationHandler {
  private static final Logger LOG = LoggerFactory.getLogger(RaftRpcGuard.class);

  private final RaftServer server;
  private final DurableVotes votes;
  private final DurableEntries entries;
  private final SnapshotDirectories snapshots;
  private final DemotedVoters demoted;

  /** Held while a snapshot chunk is processed. */
  private final Object installing = new Object();

  /** Whether an installed snapshot could still be lost in a crash. Guarded by the lock above. */
  private boolean isPlaceUnsynced;

  private RaftRpcGuard(
      RaftServer server,
      DurableVotes votes,
      DurableEntries entries,
      SnapshotDirectories snapshots) {
    this.server = server;
    this.votes = votes;
    this.entries = entries;
    this.snapshots = snapshots;
    this.demoted = new DemotedVoters(server);
  }

  public static RaftServer guard(
      RaftServer server,
      DurableVotes votes,
      DurableEntries entries,
      SnapshotDirectories snapshots) {
    return (RaftServer)
        Proxy.newProxyInstance(
            RaftRpcGuard.class.getClassLoader(),
            new Class<?>[] {RaftServer.class},
            new RaftRpcGuard(server, votes, entries, snapshots));
  }

  @Override
  public @Nullable Object invoke(
      Object proxy, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
    if (arguments == null || arguments.length != 1) {
      return Delegate.call(server, method, arguments);
    }
    RaftRpcRequestProto from =
        switch (arguments[0]) {
          case RequestVoteRequestProto request -> request.getServerRequest();
          case AppendEntriesRequestProto request -> request.getServerRequest();
          case InstallSnapshotRequestProto request -> request.getServerRequest();
          case StartLeaderElectionRequestProto request -> request.getServerRequest();
          case null, default -> null;
        };
    if (from == null) {
      return Delegate.call(server, method, arguments);
    }
    requireForThisNode(from);
    if (arguments[0] instanceof AppendEntriesRequestProto request) {
      RaftServer.Division division = divisionOf(from);
      LearnerTimer.endBefore(request, division);
      return append(method, withTrueCommit(withInitializing(request, division)), division);
    }
    if (arguments[0] instanceof InstallSnapshotRequestProto request && request.hasSnapshotChunk()) {
      return install(method, arguments, request);
    }
    Object response = Delegate.call(server, method, arguments);
    votes.sync();
    return response instanceof RequestVoteReplyProto reply && reply.getShouldShutdown()
        ? DemotedVoters.withoutShutdown(reply, divisionOf(from))
        : response;
  }

  private RaftServer.Division divisionOf(RaftRpcRequestProto request) throws IOException {
    return server.getDivision(ProtoUtils.toRaftGroupId(request.getRaftGroupId()));
  }

  /**
   * Processes one chunk at a time: a leader whose connection broke restarts the transfer while the
   * last chunk of its first attempt may still be installing.
   */
  private @Nullable Object install(
      Method method, @Nullable Object[] arguments, InstallSnapshotRequestProto request)
      throws Throwable {
    SnapshotChunkProto chunk = request.getSnapshotChunk();
    synchronized (installing) {
      if (chunk.getRequestIndex() == 0) {
        LOG.info(
            getMarker("IncomingCalls.a-snapshot-of-arrives"),
            "a snapshot of {} arrives",
            TermIndex.valueOf(chunk.getTermIndex()));
        snapshots.dropArrivals();
        snapshots.requireRoom(chunk.getTermIndex().getIndex(), chunk.getTotalSize());
      }
      Object response = Delegate.call(server, method, arguments);
      votes.sync();
      if (response instanceof InstallSnapshotReplyProto reply) {
        demoted.follow(divisionOf(request.getServerRequest()));
        // Sync first, because Ratis does not install the same snapshot again.
        syncFiles(chunk, reply);
        requireOnDisk(request);
        syncPlace();
      }
      return response;
    }
  }

  /**
   * Syncs the term and vote before responding, because a response that carries a term also implies
   * a vote.
   */
  private @Nullable Object append(
      Method method, AppendEntriesRequestProto request, RaftServer.Division division)
      throws Throwable {
    if (!method.getReturnType().equals(CompletableFuture.class)) {
      throw new UnsupportedOperationException("entries are taken without waiting for the disk");
    }
    return request.getEntriesCount() == 0
        ? told(request, division)
        : entries.append(
            () -> told(request, division), () -> division.getRaftLog().getFlushIndex());
  }

  private CompletableFuture<AppendEntriesReplyProto> told(
      AppendEntriesRequestProto request, RaftServer.Division division) throws IOException {
    CompletableFuture<AppendEntriesReplyProto> response =
        AtomicAppend.append(server, division, request);
    demoted.follow(division);
    votes.sync();
    return response.thenCompose(reply ->
        reply.getResult() == AppendResult.SUCCESS
            ? votes
                .whenOnDisk(request.getLeaderTerm())
                .thenApply(_ -> withOwnCommit(reply, division))
            : CompletableFuture.completedFuture(reply));
  }

  private static AppendEntriesReplyProto withOwnCommit(
      AppendEntriesReplyProto reply, RaftServer.Division division) {
    long commit = division.getRaftLog().getLastCommittedIndex();
    return reply.getFollowerCommit() <= commit
        ? reply
        : reply.toBuilder().setFollowerCommit(commit).build();
  }

  /** If this throws, the leader resends the snapshot. */
  private void requireOnDisk(InstallSnapshotRequestProto request) throws IOException {
    if (!votes.isOnDisk(request.getLeaderTerm())) {
      throw new IOException("term " + request.getLeaderTerm() + " is not on disk");
    }
  }

  /**
   * The last chunk's files were synced before they were put in place: see ReplicatedState.pause.
   */
  private void syncFiles(SnapshotChunkProto chunk, InstallSnapshotReplyProto reply)
      throws IOException {
    if (reply.getResult() != InstallSnapshotResult.SUCCESS) {
      return;
    }
    if (chunk.getDone()) {
      isPlaceUnsynced = true;
      entries.restart();
      LOG.info(
          getMarker("IncomingCalls.the-snapshot-of-is-in-place"),
          "the snapshot of {} is in place",
          TermIndex.valueOf(chunk.getTermIndex()));
      return;
    }
    for (FileChunkProto file : chunk.getFileChunksList()) {
      if (file.getDone()) {
        snapshots.forceArrival(chunk.getRequestId(), file.getFilename());
      }
    }
  }

  /**
   * If this fails, the leader retries, and the response says that the snapshot is already
   * installed.
   */
  private void syncPlace() throws IOException {
    if (isPlaceUnsynced) {
      snapshots.syncPlace();
      isPlaceUnsynced = false;
    }
  }

  private void requireForThisNode(RaftRpcRequestProto from) throws IOException {
    RaftPeerId meant = RaftPeerId.valueOf(from.getReplyId());
    if (!meant.equals(server.getId())) {
      throw new IOException("the call is for " + meant + ", this node is " + server.getId());
    }
  }

  /** A node counts as initializing until a configuration that it has makes it a voter. */
  private AppendEntriesRequestProto withInitializing(
      AppendEntriesRequestProto request, RaftServer.Division division) {
    boolean isVoter = division.getRaftConf().getPeer(server.getId()) != null;
    return request.getInitializing() == isVoter
        ? request.toBuilder().setInitializing(!isVoter).build()
        : request;
  }

  private static AppendEntriesRequestProto withTrueCommit(AppendEntriesRequestProto request) {
    int count = request.getEntriesCount();
    long last = count == 0 ? RaftLog.INVALID_LOG_INDEX : request.getEntries(count - 1).getIndex();
    return request.hasPreviousLog() || request.getLeaderCommit() <= last
        ? request
        : request.toBuilder().setLeaderCommit(last).build();
  }
}
