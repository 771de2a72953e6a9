package dev.trivet.replicate.server;

import dev.trivet.duties.DutyRunner;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.Member;
import dev.trivet.peer.NetworkLoops;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.peer.AppendFrame;
import dev.trivet.proto.peer.ChangeMembersRequest;
import dev.trivet.proto.peer.ReadBarrierRequest;
import dev.trivet.proto.peer.StandingResponse;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.Committed;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.replicate.Leadership;
import dev.trivet.replicate.LogPurge;
import dev.trivet.replicate.Membership;
import dev.trivet.replicate.MembershipListener;
import dev.trivet.replicate.PendingJoins;
import dev.trivet.replicate.RaftStatistics;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.replicate.SteadyClock;
import dev.trivet.replicate.apply.AppliedIndex;
import dev.trivet.replicate.apply.HashHistory;
import dev.trivet.replicate.apply.ReplicatedState;
import dev.trivet.replicate.membership.ForwardedMembership;
import dev.trivet.replicate.membership.MembershipChanges;
import dev.trivet.replicate.membership.RemovalDetector;
import dev.trivet.replicate.propose.CommandGate;
import dev.trivet.replicate.propose.GroupCommit;
import dev.trivet.replicate.propose.RaftFailures;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.read.PeerClient;
import dev.trivet.replicate.read.ReadBarriers;
import dev.trivet.replicate.read.VoterQuorum;
import dev.trivet.replicate.transport.Appenders;
import dev.trivet.state.StateMachine;
import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * One node's replica of the log: Apache Ratis, with group commit before it and the state machine
 * after it.
 *
 * <p>Owns Ratis's threads and the duties that watch them. The caller owns the store and the
 * network, which must outlive the replica.
 */
public final class Replica implements CommandLog, Membership, AutoCloseable {
  /** A proposal that is not applied by then fails. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final ReplicaConfig config;
  private final RaftServer server;
  private final RaftServer.Division division;

  private final ReplicatedState replicated;
  private final AppliedIndex applied;
  private final HashHistory hashes;
  private final PeerClient peerClient;
  private final ReadBarriers barriers;
  private final SteadyClock clock = new SteadyClock();
  private final CommandGate gate;
  private final GroupCommit groupCommit;
  private final Appenders appenders;
  private final ForwardedMembership membership;
  private final RemovalDetector removalDetector;
  private final DigestComparison digests;
  private final ReplicaWatchdog replicaWatchdog;
  private final StalledDiskMonitor stalledDiskMonitor;

  /** Cached, because every write and read needs it and it rarely changes. */
  private volatile @Nullable Leader lastLeader;

  private record Leader(RaftPeer peer, Member member) {}

  private Replica(
      ReplicaConfig config,
      StartedRaft raft,
      StateMachine state,
      PeerNetwork peers,
      PendingJoins pendingJoins,
      Duration watchEvery) {
    this.config = config;
    this.server = raft.server();
    this.division = raft.division();
    this.replicated = raft.replicated();
    this.applied = raft.applied();
    this.hashes = raft.hashes();
    this.peerClient = new PeerClient(peers, this::localTermReport);
    this.barriers =
        new ReadBarriers(new VoterQuorum.OfRatis(division, peerClient), NetworkLoops::afterwards);
    this.appenders = raft.appenders();
    this.gate = new CommandGate(state::featureLevel, config.initialFeatureLevel());
    this.groupCommit =
        new GroupCommit(
            new RaftEntrySink(division, replicated),
            NetworkLoops.one(),
            new GroupCommit.Clocks(clock, System::nanoTime),
            TIMEOUT,
            replicated::failUnlessClosing);
    this.membership =
        new ForwardedMembership(
            new MembershipChanges(
                server,
                division,
                pendingJoins,
                config,
                new JournalBarrier(this, state.store())::closeAll),
            peerClient,
            this::leadership,
            this::readBarrier);
    this.removalDetector = new RemovalDetector(division, peers, peerClient, config);
    this.digests =
        new DigestComparison(peers, peerClient, hashes, applied, replicated::failUnlessClosing);
    this.replicaWatchdog =
        new ReplicaWatchdog(
            server, division, removalDetector, digests, replicated::failUnlessClosing, watchEvery);
    this.stalledDiskMonitor =
        new StalledDiskMonitor(division, appenders, membership::transferLeadership);
  }

  /**
   * Starts the replica from its data directory, with its duties on the node's runner.
   *
   * @param pendingJoins the nodes that have asked to join
   * @throws IOException if the directory cannot be read or written, or belongs to other software
   */
  public static Replica start(
      ReplicaConfig config,
      StateMachine state,
      PeerNetwork peers,
      PendingJoins pendingJoins,
      ReplicaObservers observers,
      DutyRunner runner)
      throws IOException {
    return start(config, state, peers, pendingJoins, observers, ReplicaTimings.DEFAULT, runner);
  }

  static Replica start(
      ReplicaConfig config,
      StateMachine state,
      PeerNetwork peers,
      PendingJoins pendingJoins,
      ReplicaObservers observers,
      ReplicaTimings replicaTimings)
      throws IOException {
    DutyRunner runner = new DutyRunner(observers.onFatal());
    return start(config, state, peers, pendingJoins, observers, replicaTimings, runner);
  }

  private static Replica start(
      ReplicaConfig config,
      StateMachine state,
      PeerNetwork peers,
      PendingJoins pendingJoins,
      ReplicaObservers observers,
      ReplicaTimings replicaTimings,
      DutyRunner runner)
      throws IOException {
    MembershipListener membership =
        members -> {
          pendingJoins.onMembers(members);
          observers.membership().onMembers(members);
        };
    StartedRaft raft =
        StartedRaft.start(
            config,
            state,
            peers,
            new ReplicaObservers(observers.applied(), membership, observers.onFatal()),
            replicaTimings);
    Replica replica =
        new Replica(config, raft, state, peers, pendingJoins, replicaTimings.watchEvery());
    membership.onMembers(replica.members());
    replica.replicated.followLeader(
        () -> replica.peerClient.leaderChanged(() -> replica.leadership().leader()));
    raft.leaderFailureDetector().follow(replica.server, replica.division);
    replica.groupCommit.start(runner);
    replica.replicaWatchdog.start(runner);
    replica.stalledDiskMonitor.start(runner);
    return replica;
  }

  /**
   * Requests a snapshot if anything was applied since the last one. Two snapshots are retained, so
   * files that only older ones hold are freed after the second request.
   */
  public void renewSnapshot() {
    replicated.renewSnapshot();
  }

  /** Prepares the removal of the log and the checkpoints up to an applied index. */
  public LogPurge purgeLog(long index) {
    return replicated.purgeLog(index);
  }

  @Override
  public long snapshotShortfallBytes() {
    return replicated.snapshots().room().shortfallBytes();
  }

  /** The service that this node offers to the others on the peer port. */
  public BindableService peerService() {
    return new PeerService(this);
  }

  @Override
  public CompletableFuture<Committed> propose(Command command) {
    return gate.admit(command, this::readBarrier, this::route);
  }

  /** The cluster's feature level, as far as this node knows. */
  public int featureLevel() {
    return gate.level();
  }

  private CompletableFuture<Committed> route(Command command) {
    Member leader = leader();
    if (division.getInfo().isLeader()) {
      gate.raiseToInitialLevel(this::enqueue);
      return enqueue(command);
    }
    if (leader == null) {
      return CompletableFuture.failedFuture(ErrorCode.NO_LEADER.exception());
    }
    return RaftFailures.unwrapped(peerClient.propose(leader, command));
  }

  @Override
  public CompletableFuture<Long> readBarrier() {
    Member leader = leader();
    CompletableFuture<Long> confirmed;
    if (division.getInfo().isLeader()) {
      confirmed = barriers.confirm();
    } else if (leader == null) {
      return CompletableFuture.failedFuture(ErrorCode.NO_LEADER.exception());
    } else {
      confirmed = peerClient.readBarrier(leader);
    }
    return RaftFailures.unwrapped(confirmed.thenCompose(applied::await));
  }

  /** The clock for entry timestamps while this node is the leader. */
  public SteadyClock clock() {
    return clock;
  }

  @Override
  public CompletableFuture<Long> confirmLeadership() {
    return RaftFailures.unwrapped(barriers.confirm().thenCompose(applied::await));
  }

  @Override
  public Leadership leadership() {
    DivisionInfo info = division.getInfo();
    // Reports the persisted term, so that it never decreases after a restart.
    long term = replicated.data().durableVote().getTerm();
    return new Leadership(term, leader(), info.isLeader() && info.isLeaderReady());
  }

  @SuppressWarnings("ReferenceEquality") // Equal peers may have different addresses.
  private @Nullable Member leader() {
    RaftPeerId id = division.getInfo().getLeaderId();
    RaftPeer peer = id == null ? null : division.getRaftConf().getPeer(id);
    if (peer == null) {
      return null;
    }
    Leader known = lastLeader;
    if (known == null || known.peer != peer) {
      known = new Leader(peer, RaftPeers.member(peer, Member.Role.VOTER));
      lastLeader = known;
    }
    return known.member;
  }

  @Override
  public long committedIndex() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  @Override
  public long appliedIndex() {
    return applied.index();
  }

  /** The newest term that this node has heard of. */
  long newestTerm() {
    return division.getInfo().getCurrentTerm();
  }

  @Override
  public List<Member> members() {
    return membership.members();
  }

  @Override
  public List<Member> waiting() {
    return membership.waiting();
  }

  @Override
  public List<Member> admitting() {
    return membership.admitting();
  }

  @Override
  public CompletableFuture<Void> add(String name) {
    return membership.add(name);
  }

  @Override
  public CompletableFuture<Void> promote(String name) {
    return membership.promote(name);
  }

  @Override
  public CompletableFuture<Void> demote(String name) {
    return membership.demote(name);
  }

  @Override
  public CompletableFuture<Void> remove(String name) {
    return membership.remove(name);
  }

  @Override
  public CompletableFuture<Void> transferLeadership(String name) {
    return membership.transferLeadership(name);
  }

  /** How often another member's state differed from this node's. Above 0, an operator must act. */
  public long stateDifferences() {
    return digests.differences();
  }

  public RaftStatistics statistics() {
    return new RaftStatistics(
        groupCommit.latency().snapshot(),
        replicated.data().fsyncLatency().snapshot(),
        replicated.applyLatency().snapshot(),
        groupCommit.pendingCount(),
        stateDifferences());
  }

  /** Ratis's side of the replica, for tests. */
  RaftServer.Division division() {
    return division;
  }

  HashHistory hashes() {
    return hashes;
  }

  @Nullable StandingResponse standingOf(String id) {
    return removalDetector.standingOf(id);
  }

  /** Proposes commands that another node forwarded to this one as the leader. */
  List<CompletableFuture<Committed>> proposeHere(List<Command> commands) {
    if (division.getInfo().isLeader()) {
      gate.raiseToInitialLevel(this::enqueue);
      return commands.stream()
          .map(each -> gate.admit(each, this::readBarrier, this::enqueue))
          .toList();
    }
    return Collections.nCopies(
        commands.size(), CompletableFuture.failedFuture(ErrorCode.NOT_LEADER.exception()));
  }

  private CompletableFuture<Committed> enqueue(Command command) {
    return groupCommit.propose(List.of(command)).getFirst();
  }

  CompletableFuture<Void> changeMembersHere(ChangeMembersRequest change) {
    return membership.changeHere(change);
  }

  /** Confirms a read index for a follower, which then waits until it has applied that index. */
  CompletableFuture<Long> confirmHere(ReadBarrierRequest follower) {
    return barriers.confirm(follower).whenComplete((_, _) -> appenders.sendCommitIndex());
  }

  /** This node's term and id, sent to the leader with a barrier request. */
  private ReadBarrierRequest localTermReport() {
    return ReadBarrierRequest.newBuilder().setTerm(newestTerm()).setMember(peerId()).build();
  }

  /** Receives a leader's stream of entries. */
  StreamObserver<AppendFrame> append(StreamObserver<AppendFrame> responses) {
    return appenders.takeEntries(responses);
  }

  /** Receives a leader's snapshot. */
  StreamObserver<AppendFrame> installSnapshot(StreamObserver<AppendFrame> responses) {
    return appenders.takeSnapshot(responses);
  }

  String peerId() {
    return RaftPeers.id(config.self()).toString();
  }

  /** Stops proposing, then Raft. What is in flight fails with {@code OUTCOME_UNKNOWN}. */
  @Override
  public void close() throws IOException {
    replicated.prepareToClose();
    replicaWatchdog.close();
    stalledDiskMonitor.close();
    groupCommit.close();
    replicated.completePending();
    server.close();
    appenders.close();
    applied.close();
  }
}
