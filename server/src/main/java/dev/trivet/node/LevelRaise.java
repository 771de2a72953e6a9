package dev.trivet.node;

import dev.trivet.api.admin.MemberReports;
import dev.trivet.common.ServedLevel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.proto.peer.ObserveNodeResponse;
import dev.trivet.replicate.server.Replica;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the cluster of an earlier release to {@link ServedLevel#LOWEST}, before this node serves a
 * client or proposes anything else. All nodes may do this at once.
 *
 * <p>A node that finds a member of an older version stops, and leaves the cluster to the others. A
 * majority of the voters suffices otherwise, so that a cluster with a lost server can be upgraded.
 * If that server returns with an older version, only it stops.
 */
record LevelRaise(Replica replica, MemberReports reports) {
  private static final Logger LOG = LoggerFactory.getLogger(LevelRaise.class);

  /**
   * Blocks until the cluster has the level.
   *
   * @param fatal ends the wait with the node's fatal error
   * @throws TrivetException MEMBER_TOO_OLD
   */
  void await(NodeOptions options, Future<Throwable> fatal)
      throws IOException, InterruptedException {
    if (!isDone()) {
      String goal = "the cluster is at feature level " + ServedLevel.LOWEST;
      LOG.info("serving no client until {}", goal);
      BootstrapServer.retryUntil(this::isDone, goal, this::raise, options, fatal);
    }
  }

  private boolean isDone() {
    return ServedLevel.isReachedBy(replica.featureLevel());
  }

  private void raise() throws ExecutionException, TimeoutException, InterruptedException {
    List<Member> members = replica.members();
    boolean mayRaise = mayRaise(members, reports.of(members));
    // A node that is only catching up has nothing to propose.
    var _ = BootstrapServer.get(replica.readBarrier());
    int level = replica.featureLevel();
    if (mayRaise && !ServedLevel.isReachedBy(level)) {
      var _ = BootstrapServer.get(replica.propose(FeatureLevel.raiseTo(ServedLevel.LOWEST)));
      LOG.info("raised the feature level from {} to {}", level, ServedLevel.LOWEST);
    }
  }

  /**
   * Whether a majority of the voters is known to support the level.
   *
   * @param reports those of the members that have responded, by id
   * @throws TrivetException MEMBER_TOO_OLD if one of those does not support it
   */
  static boolean mayRaise(List<Member> members, Map<Long, ObserveNodeResponse> reports) {
    int margin = 0;
    for (Member member : members) {
      ObserveNodeResponse report = reports.get(member.id());
      if (report != null && !ServedLevel.isReachedBy(report.getMaxFeatureLevel())) {
        throw ErrorCode.MEMBER_TOO_OLD.exception(
            ("node %s runs a version before 0.6.0, which cannot share a cluster with this one."
                    + " Stop all nodes and start them with this version, or upgrade to 0.6.0 first")
                .formatted(member.name()));
      }
      if (member.role() == Member.Role.VOTER) {
        margin += report == null ? -1 : 1;
      }
    }
    return margin > 0;
  }
}
