package dev.trivet.replicate.read;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.peer.ObserveTermResponse;
import dev.trivet.proto.peer.ReadBarrierRequest;
import dev.trivet.replicate.read.VoterQuorum.Attempt;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;

/**
 * The leader's side of a linearizable read (ReadIndex).
 *
 * <p>A round records the commit index and then asks other voters for their term. If a majority,
 * including this node, knows no higher term (a majority of both configurations during a change), no
 * newer leader existed when the round began, so every acknowledged write is at or below the
 * recorded index. Only enough voters for a majority are asked, and the others if one is
 * unresponsive. The requests must be sent after the read arrived: a read never joins a running
 * round, but shares the next one with all other waiting reads.
 *
 * <p>A follower that requests a barrier includes the term that it knew after its reads arrived.
 * This counts as a response, so with three voters no request is needed.
 *
 * <p>Ratis's own linearizable reads are not used: they confirm leadership once per commit index and
 * can return stale values.
 */
public final class ReadBarriers {
  private final VoterQuorum voterQuorum;

  /** Voters that did not respond to their last request. They are asked last. */
  private final Set<RaftPeerId> silent = ConcurrentHashMap.newKeySet();

  private final RequestCoalescer<Long> rounds;

  /**
   * @param afterwards see {@link RequestCoalescer}
   */
  public ReadBarriers(VoterQuorum voterQuorum, Executor afterwards) {
    this.voterQuorum = voterQuorum;
    this.rounds = new RequestCoalescer<>(this::begin, afterwards);
  }

  /** An index to be applied before the read; fails with {@code NOT_LEADER} or {@code NO_LEADER}. */
  public CompletableFuture<Long> confirm() {
    return rounds.join();
  }

  /**
   * Confirms for a follower, whose request carries the term that it knew after its reads arrived.
   */
  public CompletableFuture<Long> confirm(ReadBarrierRequest follower) {
    if (follower.getMember().isEmpty()) {
      return confirm();
    }
    Round round = new Round();
    round.hear(follower);
    return round.result.isDone() ? round.result : confirm();
  }

  private CompletableFuture<Long> begin() {
    Round round = new Round();
    round.begin();
    return round.result;
  }

  /** One round of term requests to the voters. */
  private final class Round {
    private final CompletableFuture<Long> result = new CompletableFuture<>();
    private final Set<RaftPeerId> agreeing = new HashSet<>();
    private final Set<RaftPeerId> missing = new HashSet<>();
    private final AtomicBoolean hasAskedAll = new AtomicBoolean();
    private long term;
    private long target;

    /** Asks just enough voters for a majority, and all others if one does not respond. */
    void begin() {
      if (!opens()) {
        return;
      }
      RaftConfiguration configuration = voterQuorum.configuration();
      count(configuration, voterQuorum.self(), term);
      List<RaftPeer> others = others(configuration);
      Set<RaftPeerId> asked = new HashSet<>(Set.of(voterQuorum.self()));
      for (RaftPeer voter : others) {
        if (!isMajority(asked, configuration)) {
          asked.add(voter.getId());
          ask(configuration, voter, Attempt.FIRST, _ -> askAll(configuration, others));
        }
      }
    }

    private void askAll(RaftConfiguration configuration, List<RaftPeer> others) {
      if (!hasAskedAll.getAndSet(true)) {
        for (RaftPeer voter : others) {
          ask(configuration, voter, Attempt.LAST, why -> miss(configuration, voter.getId(), why));
        }
      }
    }

    /** Sends no requests. Succeeds only if this node and the follower are a majority. */
    void hear(ReadBarrierRequest follower) {
      if (opens()) {
        RaftConfiguration configuration = voterQuorum.configuration();
        count(configuration, voterQuorum.self(), term);
        count(configuration, RaftPeerId.valueOf(follower.getMember()), follower.getTerm());
      }
    }

    /**
     * Records the term and commit index. Fails the round and returns false if this node is not a
     * ready leader.
     */
    private boolean opens() {
      term = voterQuorum.term();
      if (!voterQuorum.isLeader()) {
        result.completeExceptionally(ErrorCode.NOT_LEADER.exception());
        return false;
      }
      if (!voterQuorum.isLeaderReady()) {
        result.completeExceptionally(
            ErrorCode.NO_LEADER.exception("the leader has not committed in its term yet"));
        return false;
      }
      target = voterQuorum.committedIndex();
      return true;
    }

    /**
     * @param onMiss called with the reason if there is no valid response
     */
    private void ask(
        RaftConfiguration configuration, RaftPeer voter, Attempt attempt, Consumer<String> onMiss) {
      String id = voter.getId().toString();
      var _ =
          voterQuorum
              .observeTerm(voter, attempt)
              .whenComplete((ObserveTermResponse response, Throwable failure) -> {
                if (failure == null && response.getMember().equals(id)) {
                  silent.remove(voter.getId());
                  count(configuration, voter.getId(), response.getTerm());
                } else {
                  silent.add(voter.getId());
                  onMiss.accept(
                      failure == null
                          ? "%s responds as %s".formatted(id, response.getMember())
                          : String.valueOf(failure.getMessage()));
                }
              });
    }

    private void count(RaftConfiguration configuration, RaftPeerId voter, long known) {
      if (known > term) {
        result.completeExceptionally(
            ErrorCode.NOT_LEADER.exception(
                voter + " knows term " + known + ", this node led term " + term));
        return;
      }
      boolean isEnough;
      synchronized (this) {
        agreeing.add(voter);
        isEnough = isMajority(agreeing, configuration);
      }
      if (!isEnough || result.isDone()) {
        return;
      }
      if (voterQuorum.isLeader() && voterQuorum.term() == term) {
        result.complete(target);
      } else {
        result.completeExceptionally(ErrorCode.NOT_LEADER.exception());
      }
    }

    private void miss(RaftConfiguration configuration, RaftPeerId voter, String why) {
      boolean isHopeless;
      synchronized (this) {
        missing.add(voter);
        Set<RaftPeerId> left = new HashSet<>();
        configuration.getCurrentPeers().forEach(peer -> left.add(peer.getId()));
        configuration.getPreviousPeers().forEach(peer -> left.add(peer.getId()));
        left.removeAll(missing);
        isHopeless = !isMajority(left, configuration);
      }
      if (isHopeless) {
        result.completeExceptionally(
            ErrorCode.NO_LEADER.exception(
                "the leader does not reach a majority of the voters: " + why));
      }
    }
  }

  /** All voters but this node. */
  private List<RaftPeer> others(RaftConfiguration configuration) {
    Set<RaftPeer> voters = new LinkedHashSet<>(configuration.getCurrentPeers());
    voters.addAll(configuration.getPreviousPeers());
    return voters.stream()
        .filter(voter -> !voter.getId().equals(voterQuorum.self()))
        .sorted(Comparator.comparing(voter -> silent.contains(voter.getId())))
        .toList();
  }

  private static boolean isMajority(Set<RaftPeerId> some, RaftConfiguration configuration) {
    return isMajority(some, configuration.getCurrentPeers())
        && (configuration.getPreviousPeers().isEmpty()
            || isMajority(some, configuration.getPreviousPeers()));
  }

  private static boolean isMajority(Set<RaftPeerId> some, Collection<RaftPeer> voters) {
    long agreeing = voters.stream().filter(voter -> some.contains(voter.getId())).count();
    return agreeing > voters.size() / 2;
  }
}
