package dev.trivet.replicate.server;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.replicate.apply.AppliedIndex;
import dev.trivet.replicate.apply.HashHistory;
import dev.trivet.replicate.apply.HashHistory.Digest;
import dev.trivet.replicate.read.PeerClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this node's state hash with the other members'. The state is a function of the log, so a
 * difference at the same index means a faulty disk, memory or program.
 *
 * <p>A node exits if a majority of all members agree on a different hash at one index. If two nodes
 * differ and no third decides, neither exits, because stopping the wrong one would cost
 * availability for nothing. Both then log and count an error in every round, until a third member
 * responds or an operator intervenes.
 *
 * <p>Runs in the duty {@code replica-watch}, and blocks it for a few seconds at most.
 */
final class DigestComparison {
  private static final Logger LOG = LoggerFactory.getLogger(DigestComparison.class);
  private static final long CATCH_UP_SECONDS = 2;

  private final PeerNetwork peers;
  private final PeerClient peerClient;
  private final HashHistory own;
  private final AppliedIndex applied;
  private final Consumer<Throwable> onFatal;
  private final AtomicLong differences = new AtomicLong();

  DigestComparison(
      PeerNetwork peers,
      PeerClient peerClient,
      HashHistory own,
      AppliedIndex applied,
      Consumer<Throwable> onFatal) {
    this.peers = peers;
    this.peerClient = peerClient;
    this.own = own;
    this.applied = applied;
    this.onFatal = onFatal;
  }

  /** Rounds in which another member's state differed from this node's. */
  long differences() {
    return differences.get();
  }

  /** Runs one comparison with the members that respond. */
  void round() throws InterruptedException {
    List<Member> others = peers.others();
    Digest mine = differing(ask(others, 0));
    if (mine == null) {
      return;
    }
    differences.incrementAndGet();
    Map<Long, Integer> votes = new HashMap<>();
    for (Digest theirs : ask(others, mine.index())) {
      votes.merge(theirs.hash(), 1, Integer::sum);
    }
    int majority = (others.size() + 1) / 2 + 1;
    String difference =
        "after entry %d this node's state has hash %016x, other members': %s"
            .formatted(mine.index(), mine.hash(), votes);
    boolean isOutvoted =
        votes.entrySet().stream()
            .anyMatch(vote -> vote.getKey() != mine.hash() && vote.getValue() >= majority);
    if (isOutvoted) {
      onFatal.accept(
          ErrorCode.DATA_CORRUPT.exception(
              difference
                  + "; a majority has another one: this node must restart without its data"));
    } else {
      LOG.error("{}; no majority of {} members agrees on one state", difference, others.size() + 1);
    }
  }

  /** This node's digest at an index at which another member has a different one; null if none. */
  private @Nullable Digest differing(List<Digest> responses) throws InterruptedException {
    for (Digest theirs : responses) {
      awaitApplied(theirs.index());
      Digest mine = own.at(theirs.index());
      if (mine != null && mine.hash() != theirs.hash()) {
        return mine;
      }
    }
    return null;
  }

  private void awaitApplied(long index) throws InterruptedException {
    try {
      var _ = applied.await(index).get(CATCH_UP_SECONDS, TimeUnit.SECONDS);
    } catch (java.util.concurrent.ExecutionException
        | java.util.concurrent.TimeoutException behind) {
      LOG.debug("entry {} is not applied here yet: {}", index, String.valueOf(behind));
    }
  }

  /** The digests of the members that respond and still have this index. */
  private List<Digest> ask(List<Member> others, long index) {
    List<CompletableFuture<@Nullable Digest>> asked = new ArrayList<>();
    for (Member other : others) {
      asked.add(peerClient.digest(other, index).exceptionally(_ -> null));
    }
    List<Digest> digests = new ArrayList<>();
    for (CompletableFuture<@Nullable Digest> response : asked) {
      Digest digest = response.join();
      if (digest != null) {
        digests.add(digest);
      }
    }
    return digests;
  }
}
