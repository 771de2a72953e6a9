package dev.trivet.node;

import dev.trivet.api.admin.MemberReports;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.replicate.server.Replica;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a requested stop while mounts need this node. When all servers shut down, nodes and
 * programs are told to stop at the same moment, and the programs still have to save their state.
 *
 * <p>A node reports that it is stopping before it asks the others. So of two that stop together, at
 * least one sees that it cannot count on the other.
 */
final class LastWrites {
  private static final Logger LOG = LoggerFactory.getLogger(LastWrites.class);
  private static final Duration INTERVAL = Duration.ofMillis(200);

  private final Replica replica;
  private final Store store;
  private final MemberReports reports;
  private final Member self;
  private volatile boolean isStopping;

  LastWrites(PeerLayer peers, Member self) {
    this.replica = peers.replication().replica();
    this.store = peers.storage().store();
    this.reports = new MemberReports(peers.storage().channels(), self, peers.report());
    this.self = self;
    peers.report().add(report -> report.setIsStopping(isStopping));
  }

  /** Returns when no mount is left, the quorum does not depend on this node, or time is up. */
  void await(Duration limit) throws InterruptedException {
    isStopping = true;
    long end = System.nanoTime() + limit.toNanos();
    if (!isNeeded()) {
      return;
    }
    LOG.info(
        "volumes are mounted and the quorum needs this node, so it serves for up to {} s more",
        limit.toSeconds());
    do {
      Thread.sleep(INTERVAL);
    } while (System.nanoTime() - end < 0 && isNeeded());
  }

  private boolean isNeeded() {
    try (ReadView view = store.view()) {
      if (!VolumeQueries.hasWritingMount(view)) {
        return false;
      }
    }
    List<Member> voters =
        replica.members().stream().filter(member -> member.role() == Member.Role.VOTER).toList();
    List<Member> others = voters.stream().filter(member -> member.id() != self.id()).toList();
    if (others.size() == voters.size()) {
      return false;
    }
    Map<Long, ObserveNodeResponse> responses = reports.of(others);
    long staying = responses.values().stream().filter(report -> !report.getIsStopping()).count();
    return isNeeded(voters.size(), responses.size(), staying);
  }

  /**
   * Whether there is a quorum with this voter, but none that lasts without it.
   *
   * @param running the other voters that respond
   * @param staying those of them that are not stopping
   */
  static boolean isNeeded(int voters, int running, long staying) {
    int majority = voters / 2 + 1;
    return running + 1 >= majority && staying < majority;
  }
}
