package dev.trivet.sim;

import dev.trivet.store.LogPosition;
import java.util.SplittableRandom;

/**
 * Terms, votes and leadership: the half of {@link RaftModel} that decides whose entries count.
 *
 * <p>Source: Ongaro, Consensus: Bridging Theory and Practice, section 3.4.
 */
final class Elections {
  private static final long MIN_MILLIS = 300;
  private static final long MAX_MILLIS = 600;
  private static final long SHORTEST_WAIT_NANOS = 20 * World.NANOS_PER_MILLI;

  /** The log that is led or follows. */
  interface Log {
    LogPosition lastPosition();

    /** Runs what waits for the term, the vote and the log to be on disk. */
    void persist(Runnable then);

    void won();

    void lost();
  }

  private enum Role {
    FOLLOWER,
    CANDIDATE,
    LEADER
  }

  private final World world;
  private final Life life;
  private final Log log;
  private final int self;
  private final SplittableRandom chance;

  private long term;
  private int votedFor;
  private Role role = Role.FOLLOWER;
  private int leader = -1;
  private int votes;
  private long heardNanos;
  private long patienceNanos;

  /** Resumes from the synced term and vote. */
  Elections(World world, Life life, Log log, SplittableRandom chance, LogImage image) {
    this.world = world;
    this.life = life;
    this.log = log;
    this.self = life.node().id();
    this.chance = chance;
    this.term = image.term();
    this.votedFor = image.votedFor();
  }

  void start() {
    hear();
    watchForSilence();
  }

  long term() {
    return term;
  }

  int votedFor() {
    return votedFor;
  }

  boolean isLeader() {
    return role == Role.LEADER;
  }

  /** The node that leads, as this one knows, or -1. */
  int leader() {
    return leader;
  }

  /** Resets the election timeout, after a message from an accepted leader or candidate. */
  void hear() {
    heardNanos = world.nowNanos();
    patienceNanos = chance.nextLong(MIN_MILLIS, MAX_MILLIS) * World.NANOS_PER_MILLI;
  }

  private void watchForSilence() {
    long silence = world.nowNanos() - heardNanos;
    if (role != Role.LEADER && silence >= patienceNanos) {
      campaign();
    }
    long left = role == Role.LEADER ? patienceNanos : heardNanos + patienceNanos - world.nowNanos();
    life.after(Math.max(left, SHORTEST_WAIT_NANOS), this::watchForSilence);
  }

  /** Requests votes, unless this node is the leader. */
  void campaign() {
    if (role == Role.LEADER) {
      return;
    }
    hear();
    setTerm(term + 1, self);
    role = Role.CANDIDATE;
    votes = 1;
    long asked = term;
    life.note(() -> "campaigns for term " + asked);
    log.persist(() -> {
      if (term != asked || role != Role.CANDIDATE) {
        return;
      }
      LogPosition lastEntry = log.lastPosition();
      for (int peer = 0; peer < World.NODES; peer++) {
        if (peer != self) {
          life.send(peer, other -> of(other).onVoteRequest(asked, self, lastEntry));
        }
      }
    });
  }

  private static Elections of(Life other) {
    return other.raft().elections();
  }

  private void onVoteRequest(long asked, int candidate, LogPosition lastEntry) {
    if (asked > term) {
      follow(asked, -1);
    }
    LogPosition own = log.lastPosition();
    boolean isUpToDate =
        lastEntry.term() > own.term()
            || (lastEntry.term() == own.term() && lastEntry.index() >= own.index());
    if (asked < term || !isUpToDate || (votedFor != -1 && votedFor != candidate)) {
      long known = term;
      log.persist(() -> life.send(candidate, other -> of(other).onVote(known, false)));
      return;
    }
    votedFor = candidate;
    hear();
    log.persist(() -> {
      if (term == asked) {
        life.note(() -> "votes for node " + candidate + " in term " + asked);
        life.send(candidate, other -> of(other).onVote(asked, true));
      }
    });
  }

  private void onVote(long voted, boolean isGranted) {
    if (voted > term) {
      follow(voted, -1);
    } else if (voted == term && isGranted && role == Role.CANDIDATE && ++votes == 2) {
      role = Role.LEADER;
      leader = self;
      log.won();
    }
  }

  private void setTerm(long newTerm, int vote) {
    term = newTerm;
    votedFor = vote;
    leader = -1;
  }

  /** Follows in a term, its own or a later one. */
  void follow(long newTerm, int newLeader) {
    boolean wasLeader = role == Role.LEADER;
    if (newTerm > term) {
      setTerm(newTerm, -1);
    }
    role = Role.FOLLOWER;
    leader = newLeader;
    if (wasLeader) {
      life.note(() -> "leads no more, knows term " + term);
      hear();
      log.lost();
    }
  }
}
