package dev.trivet.replicate.transport;

import static com.google.common.base.Preconditions.checkState;

import dev.trivet.replicate.ratis.LearnerCatchUpFix;
import dev.trivet.replicate.snapshot.LogRetentionPin;
import dev.trivet.replicate.snapshot.SnapshotDelivery;
import io.grpc.Channel;
import java.io.InterruptedIOException;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the leader's entries to one follower, on the thread that appended them.
 *
 * <p>Ratis's own appender threads wake up for each entry, each commit and each response. While a
 * follower keeps up, this one writes to an {@link AppendStream} directly and handles responses on
 * the thread that reads them. {@link CommitIndexNotifier} decides when to send the commit index.
 *
 * <p>A follower that is new, lagging, inconsistent or unresponsive gets one request at a time from
 * {@link CatchUpAppender}, and snapshots from {@link SnapshotDelivery}, both on this appender's
 * thread. Ratis builds the requests and interprets the responses in either mode, so safety is
 * unchanged: after a switch, entries are resent from the match index.
 *
 * <p>Invariants: {@code match < next} when a stream is taken into use. One thread at a time sends
 * on it (see {@link #send}), and only that thread ends {@link AppenderMode#STREAMING}. In the other
 * modes, only this appender's thread sends or changes the mode.
 */
final class StreamingAppender extends CatchUpAppender {
  private static final Logger LOG = LoggerFactory.getLogger(StreamingAppender.class);

  /** For this long after the last entry, the thread polls for a late commit index. */
  private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private static final Set<AppendResult> LOG_DIFFERS =
      EnumSet.of(AppendResult.INCONSISTENCY, AppendResult.UNRECOGNIZED);

  /** The stream is abandoned if the follower does not respond to requests for this long. */
  private static final long SILENCE_MILLIS = 3_000;

  /** The backoff before another stream is opened. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long entries wait for a stream that is being opened. */
  private static final long OPENING_MILLIS = 50;

  /** Without a stream, how long a commit index waits to be piggybacked on an entry. */
  private static final long COMMIT_MILLIS = 10;

  private final Appenders appenders;
  private final Supplier<Channel> channel;
  private final LearnerCatchUpFix learnerCatchUpFix;
  private final LogRetentionPin logRetentionPin;
  private final SnapshotDelivery snapshots;
  private final ArchivedRequests archived;

  /** Ratis's guess of the follower's next index, used until the follower responds. */
  private final long guess;

  /** The number of pending send requests. The thread that raises it from 0 does the sending. */
  private final AtomicInteger turns = new AtomicInteger();

  /** The mode, with its stream if it has one. */
  private record State(AppenderMode mode, @Nullable AppendStream stream) {
    @Nullable AppendStream streamIn(AppenderMode wanted) {
      return mode == wanted ? stream : null;
    }
  }

  /** A stream can be given up at any time. All other changes go through {@link #enter}. */
  private volatile State state = new State(AppenderMode.CATCH_UP, null);

  /** When the last stream was opened. */
  private volatile long openedNanos;

  private volatile @Nullable Thread thread;
  private volatile long notBefore = System.nanoTime();

  private final CommitIndexNotifier commitIndexNotifier = new CommitIndexNotifier(System::nanoTime);

  /** Whether the appender's thread is already polling for a late commit index. */
  private volatile boolean isAwake;

  StreamingAppender(
      Appenders appenders,
      Supplier<Channel> channel,
      RaftServer.Division division,
      LeaderState leader,
      FollowerInfo follower) {
    super(division, leader, follower);
    this.appenders = appenders;
    this.channel = channel;
    this.learnerCatchUpFix = new LearnerCatchUpFix(division, leader, follower);
    this.logRetentionPin = new LogRetentionPin(division, follower);
    this.snapshots = new SnapshotDelivery(this, channel, logRetentionPin);
    this.archived = new ArchivedRequests(this, channel);
    this.guess = follower.getNextIndex();
  }

  @Override
  public void run() throws InterruptedIOException, InterruptedException {
    Thread own = Thread.currentThread();
    thread = own;
    appenders.began(this);
    try {
      while (isRunning() && !own.isInterrupted()) {
        long idleMillis = step();
        getLeaderState().checkHealth(getFollower());
        if (idleMillis > 0) {
          LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(idleMillis));
        }
      }
    } finally {
      appenders.ended(this);
      logRetentionPin.release();
      AppendStream last = state.stream;
      state = new State(AppenderMode.CATCH_UP, null);
      if (last != null) {
        last.cancel("the appender has ended");
      }
    }
  }

  /**
   * Does the work that is due on the appender's thread.
   *
   * @return the milliseconds until more work is due, unless the thread is woken
   */
  private long step() throws InterruptedIOException, InterruptedException {
    learnerCatchUpFix.look();
    logRetentionPin.look();
    if (takesUpStream()) {
      send();
      isAwake = commitIndexNotifier.sinceEntry() < BUSY_NANOS;
      long wait = Math.max(1, getHeartbeatWaitTimeMs());
      return isAwake
          ? Math.min(wait, TimeUnit.NANOSECONDS.toMillis(commitIndexNotifier.lateNanos()))
          : wait;
    }
    long openingMillis = openingMillis();
    if (openingMillis > 0) {
      return openingMillis;
    }
    SnapshotInfo snapshot = shouldInstallSnapshot();
    if (snapshot != null && exchangeArchived(archived)) {
      return 0;
    }
    if (snapshot != null && !snapshots.isPausing()) {
      deliver(snapshot);
      return 0;
    }
    // A follower that waits for a snapshot needs purged entries, so it can only get heartbeats.
    boolean hasEntries = snapshot == null && hasAppendEntries();
    long idleMillis = hasEntries ? 0 : idleMillis(snapshot == null);
    if (idleMillis <= 0) {
      exchange(hasEntries);
    }
    return idleMillis;
  }

  private void deliver(SnapshotInfo snapshot) {
    AppendStream opening = state.streamIn(AppenderMode.OPENING);
    if (opening != null) {
      enter(AppenderMode.CATCH_UP, null);
      opening.cancel("the follower needs a snapshot");
    }
    enter(AppenderMode.SNAPSHOT, null);
    snapshots.deliver(snapshot);
    enter(AppenderMode.CATCH_UP, null);
  }

  private void enter(AppenderMode next, @Nullable AppendStream stream) {
    checkState(state.mode.canBecome(next), "%s cannot go from %s to %s", this, state.mode, next);
    if (next == AppenderMode.STREAMING) {
      long match = getFollower().getMatchIndex();
      checkState(
          match < getFollower().getNextIndex(), "%s is not in step: %s", this, getFollower());
    }
    state = new State(next, stream);
  }

  /** The stream that carries the entries; null in the other modes. */
  private @Nullable AppendStream stream() {
    return state.streamIn(AppenderMode.STREAMING);
  }

  /** The time until a request without entries is due. */
  private long idleMillis(boolean canCommit) {
    FollowerInfo follower = getFollower();
    long heartbeat = getHeartbeatWaitTimeMs();
    return canCommit && follower.getCommitIndex() < getRaftLog().getLastCommittedIndex()
        ? Math.min(heartbeat, COMMIT_MILLIS - follower.getLastRpcSendTime().elapsedTimeMs())
        : heartbeat;
  }

  private boolean takesUpStream() {
    if (state.mode == AppenderMode.STREAMING) {
      return true;
    }
    FollowerInfo follower = getFollower();
    if (System.nanoTime() - notBefore < 0
        || isFarBehind()
        || isLogPurged()
        || getLeaderState().isFollowerBootstrapping(follower)) {
      return false;
    }
    AppendStream next = state.streamIn(AppenderMode.OPENING);
    if (next == null) {
      openedNanos = System.nanoTime();
      enter(
          AppenderMode.OPENING,
          AppendStream.open(channel.get(), this::onReply, this::notifyLogAppender));
      return false;
    }
    if (next.fault() != null) {
      LOG.debug("{}: no stream", this, next.fault());
      notBefore = System.nanoTime() + PAUSE_NANOS;
      enter(AppenderMode.CATCH_UP, null);
      return false;
    }
    if (!next.isReady() || !isInStep()) {
      return false;
    }
    enter(AppenderMode.STREAMING, next);
    return true;
  }

  /** How long to wait for a stream that can be used as soon as it is open. */
  private long openingMillis() {
    AppendStream opening = state.streamIn(AppenderMode.OPENING);
    return opening != null && opening.fault() == null && !opening.isReady() && isInStep()
        ? OPENING_MILLIS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - openedNanos)
        : 0;
  }

  /**
   * Whether the follower is believed to have all entries before its next index. A new leader finds
   * out by sending its first entry.
   */
  private boolean isInStep() {
    return getFollower().getNextIndex() == wanted();
  }

  private long wanted() {
    long match = getFollower().getMatchIndex();
    return match == RaftLog.INVALID_LOG_INDEX ? guess : match + 1;
  }

  /**
   * Called when there is an entry or a heartbeat to send, or the stream has become ready or ended.
   */
  @Override
  public void notifyLogAppender() {
    if (stream() == null) {
      wake();
    } else {
      send();
    }
  }

  private void wake() {
    LockSupport.unpark(thread);
  }

  void sendCommitIndex() {
    commitIndexNotifier.ask();
    if (getFollower().getCommitIndex() < getRaftLog().getLastCommittedIndex()) {
      triggerHeartbeat();
    }
  }

  /**
   * Sends what is due, or makes the thread that is currently sending check again. Thread-safe and
   * non-blocking.
   */
  private void send() {
    if (turns.getAndIncrement() != 0) {
      return;
    }
    int served = 1;
    while (served != 0) {
      sendDue();
      served = turns.addAndGet(-served);
    }
  }

  private void sendDue() {
    AppendStream to = stream();
    if (to == null) {
      return;
    }
    try {
      if (to.fault() != null || isSilent(to) || isFarBehind()) {
        giveUp(to);
        return;
      }
      if (getHeartbeatWaitTimeMs() <= 0) {
        resetHeartbeatTrigger();
        var _ = sendOne(to, true);
      }
      while (hasAppendEntries() && to.isReady() && to.hasRoom()) {
        if (!sendOne(to, false) && (isLogPurged() || !sendOne(to, true))) {
          giveUp(to);
          return;
        }
      }
      if (isCommitIndexDue()) {
        var _ = sendOne(to, true);
      }
    } catch (RaftLogIOException | RuntimeException e) {
      LOG.warn("{}: entries could not be read or sent", this, e);
      giveUp(to);
    }
  }

  /**
   * Whether the follower has timed out. A new leader's followers already count as unresponsive for
   * a while, so the timeout starts no earlier than the stream.
   */
  private boolean isSilent(AppendStream to) {
    return to.pending() > 0
        && System.nanoTime() - openedNanos > TimeUnit.MILLISECONDS.toNanos(SILENCE_MILLIS)
        && getFollower().getLastRpcResponseTime().elapsedTimeMs() > SILENCE_MILLIS;
  }

  /** Such a follower needs old entries, which are read on this appender's own thread. */
  private boolean isFarBehind() {
    return Backlog.isLarge(getRaftLog(), getFollower().getNextIndex());
  }

  /** Whether the follower's next entry exists only in a snapshot, which the stream cannot carry. */
  private boolean isLogPurged() {
    return shouldInstallSnapshot() != null;
  }

  private boolean isCommitIndexDue() {
    long commit = syncedPartOf(getRaftLog().getLastCommittedIndex());
    return getFollower().getCommitIndex() < commit && commitIndexNotifier.isLate(commit);
  }

  /**
   * How far a heartbeat is sure to raise the follower's commit index. Ratis commits only the
   * entries that it has synced, and forgets the rest of the index.
   */
  private long syncedPartOf(long commit) {
    return Math.min(commit, getFollower().getMatchIndex());
  }

  /**
   * Returns false if Ratis built no request: a heartbeat is due first, or the previous entry is
   * purged.
   */
  private boolean sendOne(AppendStream to, boolean isHeartbeat) throws RaftLogIOException {
    if (isHeartbeat && !to.hasRoomForHeartbeat()) {
      // Those in flight serve its purpose. A response makes this appender send the commit index.
      resetHeartbeatTrigger();
      getFollower().updateLastRpcSendTime(true);
      return true;
    }
    @Nullable AppendEntriesRequestProto request = nextRequest(isHeartbeat);
    if (request == null) {
      return false;
    }
    int count = request.getEntriesCount();
    if (count == 0) {
      var _ = commitIndexNotifier.next(syncedPartOf(request.getLeaderCommit()), 0);
    } else {
      getFollower().increaseNextIndex(request.getEntries(count - 1).getIndex() + 1);
      long commit =
          commitIndexNotifier.next(request.getLeaderCommit(), request.getSerializedSize());
      if (commit < request.getLeaderCommit()) {
        request = request.toBuilder().setLeaderCommit(commit).build();
      }
    }
    getFollower().updateLastRpcSendTime(count == 0);
    to.send(request);
    if (count > 0 && !isAwake) {
      isAwake = true;
      wake();
    }
    return true;
  }

  /**
   * Abandons the stream. Called by the sending thread; the appender's thread resumes after the
   * follower's match index.
   */
  private void giveUp(AppendStream from) {
    LOG.info(
        "{}: the append stream failed; sending one request at a time: {}",
        this,
        String.valueOf(from.fault()));
    commitIndexNotifier.forget();
    notBefore = System.nanoTime() + PAUSE_NANOS;
    getFollower().setNextIndex(wanted());
    state = new State(AppenderMode.CATCH_UP, null);
    from.cancel("given up");
    wake();
  }

  private void onReply(AppendEntriesReplyProto reply, boolean isAwaited) {
    commitIndexNotifier.onResponse(isAwaited);
    AppendStream from = stream();
    if (from != null && LOG_DIFFERS.contains(reply.getResult())) {
      from.cancel("the follower's log differs: " + reply.getResult());
    }
    if (handleResponse(reply)) {
      send();
    }
  }
}
