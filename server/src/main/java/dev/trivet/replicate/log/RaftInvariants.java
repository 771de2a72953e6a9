package dev.trivet.replicate.log;

import static java.util.Objects.requireNonNull;

import dev.trivet.store.LogPosition;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.AutoCloseableLock;
import org.jspecify.annotations.Nullable;

/**
 * Checks {@link RaftRules} before this node sends or applies anything. A broken rule stops the
 * node: the check throws, and so does every later one.
 *
 * <p>Each check is exact, whichever thread runs it and however late. Thread-safe.
 */
public final class RaftInvariants {
  private final Consumer<Throwable> onFatal;
  private final Supplier<RaftStorageMetadata> durableVote;

  /** Null only in tests that run no Ratis server. */
  private volatile RaftServer.@Nullable Division division;

  private volatile @Nullable Throwable failure;

  /** The configuration that passed the last check; null if the log has changed since. */
  private volatile @Nullable RaftConfiguration checkedMembers;

  // See RaftRules.Members.
  private final AtomicLong committedMembers = new AtomicLong(RaftLog.INVALID_LOG_INDEX);
  private final AtomicLong receivedMembers = new AtomicLong(RaftLog.INVALID_LOG_INDEX);

  RaftInvariants(Supplier<RaftStorageMetadata> durableVote, Consumer<Throwable> onFatal) {
    this.durableVote = durableVote;
    this.onFatal = onFatal;
  }

  /** Must be called before the server starts. */
  public void follow(RaftServer.Division built) {
    division = built;
  }

  public RaftServer.Division division() {
    return requireNonNull(division, "Raft does not run yet");
  }

  /** Stops the node, which takes no part in Raft from now on. */
  void stop(Throwable cause) {
    failure = cause;
    onFatal.accept(cause);
  }

  /** Throws if the node has stopped. */
  public void requireIntact() throws IOException {
    Throwable known = failure;
    if (known != null) {
      throw new IOException("the log of this node has failed: " + known.getMessage(), known);
    }
  }

  public void beforeVoteRequest(RequestVoteRequestProto request) throws IOException {
    requireIntact();
    check(() -> {
      if (request.getPreVote()) {
        RaftRules.checkTermIsDurable(durableVote.get(), request.getCandidateTerm());
      } else {
        RaftRules.checkVoteIsDurable(
            durableVote.get(), request.getCandidateTerm(), division().getId());
      }
    });
    checkMembers();
  }

  public void beforeVoteResponse(RequestVoteRequestProto request, RequestVoteReplyProto response)
      throws IOException {
    beforeResponse(response.getTerm());
    if (response.getServerReply().getSuccess() && !request.getPreVote()) {
      RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
      check(() ->
          RaftRules.checkVoteIsDurable(durableVote.get(), request.getCandidateTerm(), candidate));
    }
  }

  /** Called under the server's lock, before the new leader has sent anything. */
  public void beforeLeading() {
    long term = division().getInfo().getCurrentTerm();
    check(() -> RaftRules.checkVoteIsDurable(durableVote.get(), term, division().getId()));
    checkMembers();
  }

  public void beforeResponse(long term) throws IOException {
    requireIntact();
    check(() -> RaftRules.checkTermIsDurable(durableVote.get(), term));
  }

  /** The entries of a request are in the log's memory, or were rejected. */
  @SuppressWarnings(
      "ReferenceEquality") // A configuration is immutable, and this runs for each request.
  public void afterAppend(AppendEntriesRequestProto request) {
    boolean isUnchanged = division().getRaftConf() == checkedMembers;
    for (int i = 0; isUnchanged && i < request.getEntriesCount(); i++) {
      isUnchanged = !request.getEntries(i).hasConfigurationEntry();
    }
    if (!isUnchanged) {
      checkMembers();
    }
  }

  /** A match index of -1 acknowledges only the term. */
  public void beforeAcknowledgement(long leaderTerm, long matchIndex) throws IOException {
    beforeResponse(leaderTerm);
    long flushIndex = division().getRaftLog().getFlushIndex();
    // A later leader may have removed the entries since they were synced.
    if (division().getInfo().getCurrentTerm() == leaderTerm) {
      check(() -> RaftRules.checkIsSynced(matchIndex, flushIndex));
    }
  }

  /** Throws the broken rule, which the apply thread reports. */
  public void beforeApply(long index) {
    RaftServer.Division running = division;
    if (running != null) {
      RaftRules.checkIsCommitted(index, running.getRaftLog().getLastCommittedIndex());
      RaftRules.checkIsSynced(index, running.getRaftLog().getFlushIndex());
    }
  }

  /**
   * @param applied the store's position. It outlasts a restart, unlike the commit index
   */
  void beforeTruncation(long firstIndex, LogPosition applied) {
    RaftLog log = division().getRaftLog();
    boolean hasApplied =
        applied.index() >= 0 && log.contains(TermIndex.valueOf(applied.term(), applied.index()));
    long committed =
        Math.max(
            log.getLastCommittedIndex(), hasApplied ? applied.index() : RaftLog.INVALID_LOG_INDEX);
    check(() -> RaftRules.checkTruncation(firstIndex, committed));
    checkedMembers = null;
  }

  /** The configuration of this entry was applied, or a snapshot covers it. */
  public void onMembersCommitted(long index) {
    committedMembers.accumulateAndGet(index, Math::max);
  }

  /** The configuration of this entry comes with a snapshot, or was stored before the start. */
  public void onMembersReceived(long index) {
    receivedMembers.accumulateAndGet(index, Math::max);
  }

  /** Takes the server's lock, under which the log and the configurations change together. */
  public void checkMembers() {
    RaftServer.Division running = division();
    synchronized (running) {
      RaftConfiguration inForce = running.getRaftConf();
      RaftRules.Members known = describe(inForce, (RaftLogBase) running.getRaftLog());
      check(() -> RaftRules.checkMembers(known));
      checkedMembers = inForce;
    }
  }

  private RaftRules.Members describe(RaftConfiguration inForce, RaftLogBase log) {
    long index = inForce.getLogEntryIndex();
    // The lock keeps a purge out.
    try (AutoCloseableLock _ = log.readLock()) {
      TermIndex last = log.getLastEntryTermIndex();
      long end = last == null ? RaftLog.INVALID_LOG_INDEX : last.getIndex();
      long first = Math.max(index, log.getStartIndex());
      long lastInLog = RaftLog.INVALID_LOG_INDEX;
      boolean hasOtherEntry = false;
      if (last != null && first <= end) {
        for (LogEntryHeader entry : log.getEntries(first, end + 1)) {
          if (entry.getLogEntryBodyCase() == LogEntryProto.LogEntryBodyCase.CONFIGURATIONENTRY) {
            lastInLog = entry.getIndex();
          } else {
            hasOtherEntry |= entry.getIndex() == index;
          }
        }
      }
      return new RaftRules.Members(
          index,
          lastInLog,
          hasOtherEntry,
          Math.max(end, log.getSnapshotIndex()),
          committedMembers.get(),
          receivedMembers.get());
    }
  }

  private void check(Runnable rule) {
    try {
      rule.run();
    } catch (IllegalStateException e) {
      stop(e);
      throw e;
    }
  }
}
