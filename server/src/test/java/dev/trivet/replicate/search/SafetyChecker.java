package dev.trivet.replicate.search;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.FormatMethod;
import dev.trivet.store.LogPosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Checks the five properties in figure 3 of the Raft paper, and the rules for terms and votes that
 * they rest on. It sees only what the nodes send and apply. Thread-safe.
 */
final class SafetyChecker {
  private final Consumer<String> onViolation;

  private final Map<Long, String> leaders = new HashMap<>();

  /** The term of each entry that a leader has sent or named, by its own term and the index. */
  private final Map<Long, NavigableMap<Long, Long>> leaderLogs = new HashMap<>();

  /** How far each leader's entries are entered in {@link #committed}. */
  private final Map<Long, Long> commitIndexes = new HashMap<>();

  private final Map<TermIndex, LogEntryProto> entries = new HashMap<>();
  private final Map<TermIndex, Long> previousTerms = new HashMap<>();
  private final NavigableMap<Long, Commit> committed = new TreeMap<>();
  private final Map<Long, AppliedState> applied = new HashMap<>();
  private final Map<String, History> nodes = new HashMap<>();
  private Voters committedVoters;

  /** The term of a committed entry, and a term by which it was committed. */
  private record Commit(long entryTerm, long byTerm) {}

  private record AppliedState(long term, long stateHash) {}

  /**
   * @param leaderTerm the last term whose leader may have changed the voter's log until then
   */
  private record Vote(String candidate, TermIndex lastEntry, long leaderTerm) {}

  /** What one node has told the others. */
  private static final class History {
    private long highestTerm;
    private final NavigableMap<Long, Vote> votes = new TreeMap<>();

    /** The last entry that it has acknowledged to each term's leader. */
    private final NavigableMap<Long, TermIndex> acknowledged = new TreeMap<>();

    /** The last term whose leader may have changed its log. */
    private long leaderTerm;
  }

  SafetyChecker(List<String> founders, Consumer<String> onViolation) {
    this.committedVoters = new Voters(-1, founders, List.of(), List.of());
    this.onViolation = onViolation;
  }

  /** The newest configuration that a leader has announced as committed. */
  synchronized Voters committedVoters() {
    return committedVoters;
  }

  synchronized int leaderCount() {
    return leaders.size();
  }

  synchronized void onRequest(String sender, Object request) {
    switch (request) {
      case AppendEntriesRequestProto append -> {
        onLeader(sender, append.getLeaderTerm());
        onAppend(append);
      }
      case InstallSnapshotRequestProto install -> {
        onLeader(sender, install.getLeaderTerm());
        TermIndex last = TermIndex.valueOf(install.getSnapshotChunk().getTermIndex());
        onCommitted(last, install.getLeaderTerm());
      }
      case RequestVoteRequestProto vote when !vote.getPreVote() -> onVote(sender, sender, vote);
      default -> {}
    }
  }

  /** Called before a node gets a request. */
  synchronized void onDelivery(String receiver, Object request) {
    switch (request) {
      case AppendEntriesRequestProto append when append.getEntriesCount() > 0 ->
          onChange(receiver, append.getLeaderTerm());
      case InstallSnapshotRequestProto install -> onChange(receiver, install.getLeaderTerm());
      default -> {}
    }
  }

  /**
   * @param request the first one of the call, so it has the right sender and term
   */
  synchronized void onResponse(String caller, String sender, Object request, Object response) {
    switch (response) {
      case RequestVoteReplyProto reply when request instanceof RequestVoteRequestProto vote -> {
        onTerm(sender, reply.getTerm());
        if (reply.getServerReply().getSuccess() && !vote.getPreVote()) {
          onVote(sender, caller, vote);
        }
      }
      case AppendEntriesReplyProto reply
          when request instanceof AppendEntriesRequestProto append -> {
        onTerm(sender, reply.getTerm());
        if (reply.getResult() == AppendResult.SUCCESS) {
          onAcknowledgement(sender, append.getLeaderTerm(), reply.getMatchIndex());
        }
      }
      case InstallSnapshotReplyProto reply -> onTerm(sender, reply.getTerm());
      default -> {}
    }
  }

  synchronized long highestTermSent(String node) {
    return history(node).highestTerm;
  }

  synchronized void onApplied(String node, LogPosition position, long stateHash) {
    AppliedState state = new AppliedState(position.term(), stateHash);
    AppliedState other = applied.putIfAbsent(position.index(), state);
    require(
        other == null || other.equals(state),
        "State Machine Safety: %s has %s at %d, and another node %s",
        node,
        state,
        position.index(),
        other);
    onCommitted(TermIndex.valueOf(position.term(), position.index()), Long.MAX_VALUE);
  }

  private void onLeader(String node, long term) {
    onTerm(node, term);
    String first = leaders.computeIfAbsent(term, _ -> node);
    require(
        first.equals(node), "Election Safety: %s and %s both lead in term %d", first, node, term);
  }

  private void onAppend(AppendEntriesRequestProto request) {
    long term = request.getLeaderTerm();
    TermIndex previous =
        request.hasPreviousLog() ? TermIndex.valueOf(request.getPreviousLog()) : null;
    if (previous != null) {
      onLeaderEntry(term, previous);
    }
    for (LogEntryProto entry : request.getEntriesList()) {
      TermIndex position = TermIndex.valueOf(entry);
      onLeaderEntry(term, position);
      require(
          entries.computeIfAbsent(position, _ -> entry).equals(entry),
          "Log Matching: there are two entries %s",
          position);
      if (previous != null) {
        long before = previous.getTerm();
        require(
            previousTerms.computeIfAbsent(position, _ -> before) == before,
            "Log Matching: %s follows two different entries",
            position);
      }
      previous = position;
    }
    long known = commitIndexes.getOrDefault(term, -1L);
    if (request.getLeaderCommit() > known) {
      commitIndexes.put(term, request.getLeaderCommit());
      leaderLog(term)
          .subMap(known, false, request.getLeaderCommit(), true)
          .forEach((index, entryTerm) -> onCommitted(TermIndex.valueOf(entryTerm, index), term));
    }
  }

  private NavigableMap<Long, Long> leaderLog(long term) {
    return leaderLogs.computeIfAbsent(term, _ -> new TreeMap<>());
  }

  private void onLeaderEntry(long term, TermIndex entry) {
    long first = leaderLog(term).computeIfAbsent(entry.getIndex(), _ -> entry.getTerm());
    require(
        first == entry.getTerm(),
        "Leader Append-Only: the leader of term %d has replaced its entry with %s",
        term,
        entry);
    Commit commit = committed.get(entry.getIndex());
    require(
        commit == null || commit.byTerm > term || commit.entryTerm == entry.getTerm(),
        "Leader Completeness: the leader of term %d has %s instead of %s",
        term,
        entry,
        commit);
    if (entry.getIndex() <= commitIndexes.getOrDefault(term, -1L)) {
      onCommitted(entry, term);
    }
  }

  private void onCommitted(TermIndex entry, long byTerm) {
    Commit known = committed.get(entry.getIndex());
    require(
        known == null || known.entryTerm == entry.getTerm(),
        "State Machine Safety: both %s and %s are committed",
        entry,
        known);
    committed.put(
        entry.getIndex(),
        new Commit(entry.getTerm(), known == null ? byTerm : Math.min(byTerm, known.byTerm)));
    LogEntryProto content = entries.get(entry);
    if (content != null
        && content.hasConfigurationEntry()
        && entry.getIndex() > committedVoters.index()) {
      committedVoters = Voters.of(content);
    }
  }

  private void onChange(String node, long leaderTerm) {
    History history = history(node);
    history.leaderTerm = Math.max(history.leaderTerm, leaderTerm);
  }

  private void onTerm(String node, long term) {
    History history = history(node);
    history.highestTerm = Math.max(history.highestTerm, term);
  }

  private void onVote(String voter, String candidate, RequestVoteRequestProto request) {
    long term = request.getCandidateTerm();
    onTerm(voter, term);
    History history = history(voter);
    Vote first =
        history.votes.computeIfAbsent(
            term,
            _ ->
                new Vote(
                    candidate,
                    TermIndex.valueOf(request.getCandidateLastEntry()),
                    history.leaderTerm));
    require(
        first.candidate.equals(candidate),
        "%s has voted for %s and for %s in term %d",
        voter,
        first.candidate,
        candidate,
        term);
    Long before = history.acknowledged.lowerKey(term);
    if (before != null) {
      checkElectionRestriction(voter, before);
    }
  }

  private void onAcknowledgement(String node, long term, long matchIndex) {
    onTerm(node, term);
    Long entryTerm = leaderLog(term).get(matchIndex);
    if (entryTerm != null) {
      history(node)
          .acknowledged
          .merge(
              term,
              TermIndex.valueOf(entryTerm, matchIndex),
              (one, other) -> one.compareTo(other) > 0 ? one : other);
      checkElectionRestriction(node, term);
    }
  }

  /**
   * Until a later leader changes a node's log, it votes only for candidates that are as up to date
   * as what it has acknowledged. Leader Completeness follows from that.
   */
  private void checkElectionRestriction(String node, long term) {
    History history = history(node);
    TermIndex entry = requireNonNull(history.acknowledged.get(term));
    history
        .votes
        .tailMap(term, false)
        .forEach((voteTerm, vote) ->
            require(
                vote.leaderTerm > term || vote.lastEntry.compareTo(entry) >= 0,
                "%s has acknowledged %s in term %d, and voted in term %d for %s",
                node,
                entry,
                term,
                voteTerm,
                vote));
  }

  private History history(String node) {
    return nodes.computeIfAbsent(node, _ -> new History());
  }

  @FormatMethod
  private void require(boolean holds, String format, @Nullable Object... arguments) {
    if (!holds) {
      onViolation.accept(String.format(format, arguments));
    }
  }
}
