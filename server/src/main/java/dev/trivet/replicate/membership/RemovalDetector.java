package dev.trivet.replicate.membership;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerErrors;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.proto.peer.StandingResponse;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.read.PeerClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that this node was removed from the cluster, by asking the other members. The leader
 * stops replicating to a removed member, which may therefore never see the configuration that
 * removes it.
 */
public final class RemovalDetector {
  private static final Logger LOG = LoggerFactory.getLogger(RemovalDetector.class);

  /** Stands in for a missing response, and never leads to a removal. */
  private static final StandingResponse SILENT =
      StandingResponse.newBuilder().setIsMember(true).build();

  private final RaftServer.Division division;
  private final PeerNetwork peers;
  private final PeerClient peerClient;

  /** Members that reported a different cluster id, so that each is logged only once. */
  private final Set<String> foreign = ConcurrentHashMap.newKeySet();

  /** Whether a committed configuration included this node. Confined to the polling thread. */
  private boolean wasIn;

  public RemovalDetector(
      RaftServer.Division division,
      PeerNetwork peers,
      PeerClient peerClient,
      ReplicaConfig config) {
    this.division = division;
    this.peers = peers;
    this.peerClient = peerClient;
    this.wasIn = !config.isJoining();
  }

  /**
   * A node's membership status as seen here. Returns null while the newest local configuration is
   * uncommitted, because it may still be overwritten.
   */
  public @Nullable StandingResponse standingOf(String id) {
    RaftConfiguration known = division.getRaftConf();
    if (known.getLogEntryIndex() > division.getRaftLog().getLastCommittedIndex()) {
      return null;
    }
    return StandingResponse.newBuilder()
        .setConfigurationIndex(known.getLogEntryIndex())
        .setIsMember(RaftPeers.includes(known, RaftPeerId.valueOf(id)))
        .build();
  }

  /**
   * Whether the other members' configuration {@linkplain #isLeftOut excludes this node}. A node
   * that was never a member does not count as removed. Blocks for a few seconds at most.
   */
  public boolean isRemoved() {
    RaftConfiguration known = division.getRaftConf();
    long index = known.getLogEntryIndex();
    long committed = division.getRaftLog().getLastCommittedIndex();
    if (!RaftPeers.includes(known, division.getId())) {
      // Until the removal is committed, it may be replaced, or need this node's vote.
      return wasIn
          && (index <= committed
              || askOthers().stream()
                  .anyMatch(response ->
                      !response.getIsMember() && response.getConfigurationIndex() >= index));
    }
    wasIn |= index <= committed;
    return isLeftOut(index, committed, known.getCurrentPeers().size(), askOthers());
  }

  private List<StandingResponse> askOthers() {
    List<CompletableFuture<StandingResponse>> asked = new ArrayList<>();
    for (Member other : peers.others()) {
      asked.add(
          peerClient
              .standing(other, division.getId().toString())
              .exceptionally(failure -> {
                warnIfForeign(other, failure);
                return SILENT;
              }));
    }
    return asked.stream().map(CompletableFuture::join).toList();
  }

  /**
   * Decides from the responses whether this node was removed. One response with a configuration
   * newer than the local one is enough. A configuration between the known commit index, which is
   * low after a restart, and the local one may come from a node that was down. In that case, enough
   * nodes must agree that no majority of the voters can have the local configuration.
   *
   * @param known the log index of this node's newest configuration, which includes this node
   * @param committed the commit index known to this node
   * @param voters the number of voters in that configuration
   */
  static boolean isLeftOut(
      long known, long committed, int voters, List<StandingResponse> responses) {
    List<Long> without =
        responses.stream()
            .filter(response -> !response.getIsMember())
            .map(StandingResponse::getConfigurationIndex)
            .filter(index -> index > Math.min(known, committed))
            .toList();
    return without.stream().anyMatch(index -> index > known)
        || (!without.isEmpty() && 2 * without.size() >= voters);
  }

  /** Warns the operator if the data directory belongs to another cluster. */
  private void warnIfForeign(Member other, Throwable failure) {
    TrivetException rejection = PeerErrors.known(failure);
    if (rejection.code() == ErrorCode.WRONG_CLUSTER && foreign.add(other.name())) {
      LOG.warn(
          "{} at {} belongs to another cluster than this node's data directory: {}; start this node with its"
              + " own directory, or with an empty one and run trivet cluster add",
          other.name(),
          other.peerAddress(),
          rejection.getMessage());
    }
  }
}
