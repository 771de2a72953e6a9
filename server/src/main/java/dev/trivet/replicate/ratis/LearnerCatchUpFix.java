package dev.trivet.replicate.ratis;

import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.Learners;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;

/**
 * Works around three defects in how a Ratis leader tracks a member that is being added.
 *
 * <ul>
 *   <li>A learner counts as bootstrapping until the leader changes, even after its promotion. If
 *       one such member dies, Ratis rejects further additions and stops replicating to all of them.
 *   <li>A member that already has the entire log, from an aborted attempt, rejects the entries that
 *       it has committed. Ratis does not see that it has caught up until there is a new entry, so
 *       on an idle cluster the addition never completes.
 *   <li>Ratis checks a new member's progress only when it is idle. On a busy cluster, adding a dead
 *       node never fails and blocks all other membership changes.
 * </ul>
 *
 * <p>Confined to the thread of the follower's appender.
 */
public final class LearnerCatchUpFix {
  private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RaftServer.Division division;
  private final LeaderState leader;
  private final FollowerInfo follower;
  private long lookedNanos = System.nanoTime();
  private boolean isOver;

  public LearnerCatchUpFix(
      RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
    this.division = division;
    this.leader = leader;
    this.follower = follower;
  }

  /** Must be called periodically until the follower is a member and has caught up. */
  public void look() {
    if (isOver) {
      return;
    }
    // Entries committed on both nodes are identical, and no longer count towards a majority.
    long common =
        Math.min(follower.getCommitIndex(), division.getRaftLog().getLastCommittedIndex());
    if (common < follower.getNextIndex() && follower.updateMatchIndex(common)) {
      leader.onFollowerSuccessAppendEntries(follower);
    }
    RaftConfiguration members = division.getRaftConf();
    boolean isMember = RaftPeers.includes(members, follower.getId());
    if (!isMember && System.nanoTime() - lookedNanos > LOOK_NANOS) {
      lookedNanos = System.nanoTime();
      // Makes Ratis check the new member's progress, as it does after each response.
      leader.onFollowerSuccessAppendEntries(follower);
    }
    if (isMember
        && members.getPreviousPeers().isEmpty()
        && follower.getMatchIndex() >= members.getLogEntryIndex()) {
      // Ratis makes this call only for members that join as voters.
      Learners.markCaughtUp(follower);
      isOver = true;
    }
  }
}
