package dev.trivet.replicate.transport;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Comparator;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends AppendEntries requests to a follower's {@link RaftPort} one at a time. For a lagging
 * follower the requests are large, and the responses show the leader where its log ends.
 */
abstract class CatchUpAppender extends LogAppenderBase {
  private static final Logger LOG = LoggerFactory.getLogger(CatchUpAppender.class);

  /**
   * The first backoff after a failed request. It is short because a starting follower is often
   * ready a moment later.
   */
  private static final long SOON_MILLIS = 10;

  private static final long LATER_MILLIS = 200;
  private static final int SOON_TRIES = 10;

  /** The pause while a follower applies the archived entries that it has. */
  private static final long APPLYING_MILLIS = 50;

  private final AtomicLong calls = new AtomicLong();
  private final AppendRequests requests;

  /** The number of consecutive failed requests. */
  private int rejections;

  CatchUpAppender(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    super(division, leader, follower);
    this.requests = new AppendRequests(this);
  }

  @Override
  public final long getCallId() {
    return calls.get();
  }

  @Override
  public final Comparator<Long> getCallIdComparator() {
    return Comparator.naturalOrder();
  }

  /**
   * Also if the entry before the follower's next one is purged. Ratis would then send entries
   * without it if it believes that the follower's snapshot ends there, and the follower rejects
   * them for ever if that is wrong.
   */
  @Override
  public final boolean shouldInstallSnapshot(boolean hasSnapshot) {
    long next = getFollower().getNextIndex();
    return super.shouldInstallSnapshot(hasSnapshot)
        || (next > RaftLog.LEAST_VALID_LOG_INDEX
            && next == getRaftLog().getStartIndex()
            && getPrevious(next) == null);
  }

  /** See {@link AppendRequests#next}. */
  final @Nullable AppendEntriesRequestProto nextRequest(boolean isHeartbeat)
      throws RaftLogIOException {
    return requests.next(calls.incrementAndGet(), isHeartbeat);
  }

  /** Sends one request and handles the response. Backs off if the request fails. */
  final void exchange(boolean hasEntries) throws InterruptedIOException, InterruptedException {
    call(() -> nextMessage(hasEntries));
  }

  /** Like {@link #exchange(boolean)}, from the archive. Returns false if that lacks the entries. */
  final boolean exchangeArchived(ArchivedRequests archived)
      throws InterruptedIOException, InterruptedException {
    AppendEntriesRequestProto request = archived.next(calls.incrementAndGet());
    if (request == null) {
      return false;
    }
    getFollower().updateLastRpcSendTime(true);
    call(() -> request);
    if (request.getEntriesCount() == 0) {
      Thread.sleep(APPLYING_MILLIS);
    }
    return true;
  }

  private interface RequestSource {
    AppendEntriesRequestProto next() throws RaftLogIOException;
  }

  private void call(RequestSource source) throws InterruptedIOException, InterruptedException {
    long next = getFollower().getNextIndex();
    // A former leader rejects one request for each entry that only it has. That is progress too.
    if (isTaken(source) || getFollower().getNextIndex() < next) {
      rejections = 0;
    } else {
      rejections++;
      // Sleep instead of parking, so that a new entry does not end the backoff.
      Thread.sleep(rejections > SOON_TRIES ? LATER_MILLIS : SOON_MILLIS);
    }
  }

  private boolean isTaken(RequestSource source) throws InterruptedIOException {
    AppendEntriesRequestProto request;
    AppendEntriesReplyProto reply;
    try {
      request = source.next();
      reply = getServerRpc().appendEntries(request);
    } catch (InterruptedIOException e) {
      throw e;
    } catch (RaftLogIOException | RuntimeException e) {
      LOG.warn("{}: entries could not be read or sent", this, e);
      return false;
    } catch (IOException e) {
      LOG.debug("{}: no response", this, e);
      return false;
    }
    if (reply.getResult() == AppendResult.INCONSISTENCY) {
      long first =
          request.getEntriesCount() == 0
              ? RaftLog.INVALID_LOG_INDEX
              : request.getEntries(0).getIndex();
      getFollower().setNextIndex(getNextIndexForInconsistency(first, reply.getNextIndex()));
    }
    var _ = handleResponse(reply);
    return reply.getResult() == AppendResult.SUCCESS;
  }

  private AppendEntriesRequestProto nextMessage(boolean hasEntries) throws RaftLogIOException {
    resetHeartbeatTrigger();
    // Recorded before the request is built, because one with entries also serves as a heartbeat.
    getFollower().updateLastRpcSendTime(true);
    @Nullable AppendEntriesRequestProto message = nextRequest(!hasEntries);
    // Null if the previous entry was purged meanwhile.
    return message == null ? Objects.requireNonNull(nextRequest(true)) : message;
  }

  /** Processes a response. Returns false if it reveals a newer leader. */
  final boolean handleResponse(AppendEntriesReplyProto reply) {
    FollowerInfo follower = getFollower();
    follower.updateLastRpcResponseTime();
    if (reply.getResult() == AppendResult.NOT_LEADER && onFollowerTerm(reply.getTerm())) {
      return false;
    }
    if (reply.getResult() == AppendResult.SUCCESS) {
      var _ = follower.updateCommitIndex(reply.getFollowerCommit());
      // In this order, so that no thread sees the match index pass the next one.
      follower.updateNextIndex(reply.getMatchIndex() + 1);
      if (follower.updateMatchIndex(reply.getMatchIndex())) {
        getLeaderState().onFollowerSuccessAppendEntries(follower);
      }
    }
    return true;
  }
}
