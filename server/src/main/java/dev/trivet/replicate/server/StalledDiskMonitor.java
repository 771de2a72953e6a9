package dev.trivet.replicate.server;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyEvents;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.transport.Appenders;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership away when the leader's disk stalls. Ratis commits nothing that the
 * leader has not written itself, and keeps sending heartbeats, so the cluster would wait for one
 * disk and never hold an election.
 *
 * <p>The disk counts as stalled if the flush index does not advance in several consecutive checks
 * although entries are waiting; a pause of the process counts as one check. The leadership moves
 * only to a follower that has the entire log on disk.
 */
final class StalledDiskMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StalledDiskMonitor.class);

  private static final long LOOK_MILLIS = 250;

  /** Two seconds: a busy disk may take one. */
  private static final int LIMIT = 8;

  private final RaftServer.Division division;
  private final Appenders appenders;
  private final Function<String, CompletableFuture<Void>> handOver;
  private final Duty duty =
      Duty.named("disk-watch", Schedule.timeCritical(Duration.ofMillis(LOOK_MILLIS)))
          .logging(DutyEvents.failingAs(getMarker("StalledDiskMonitor.check-failed")))
          .running(this::look);

  /** The flush index at the last check. */
  private long written = RaftLog.INVALID_LOG_INDEX;

  /** Consecutive checks in which the flush index did not advance. */
  private int still;

  /**
   * @param handOver transfers the leadership to the voter with this name
   */
  StalledDiskMonitor(
      RaftServer.Division division,
      Appenders appenders,
      Function<String, CompletableFuture<Void>> handOver) {
    this.division = division;
    this.appenders = appenders;
    this.handOver = handOver;
  }

  void start(DutyRunner runner) {
    runner.start(duty);
  }

  @Override
  public void close() {
    duty.close();
  }

  private void look() {
    RaftLog log = division.getRaftLog();
    long until = log.getFlushIndex();
    TermIndex last = log.getLastEntryTermIndex();
    boolean isStill = last != null && until < last.getIndex() && until == written;
    written = until;
    still = isStill && division.getInfo().isLeader() ? still + 1 : 0;
    if (still < LIMIT || last == null) {
      return;
    }
    List<String> successors = successors(last.getIndex());
    if (!successors.isEmpty()) {
      // A failed transfer is retried after the same interval, possibly to another follower.
      still = 0;
      String successor = successors.get(ThreadLocalRandom.current().nextInt(successors.size()));
      // Not a virtual thread: reads from the stalled disk may block all carrier threads.
      var _ = Thread.ofPlatform().daemon().name("hand-over").start(() -> handOverTo(successor));
    }
  }

  private List<String> successors(long index) {
    Set<RaftPeerId> haveAll = appenders.haveAllTo(index);
    return division.getRaftConf().getCurrentPeers().stream()
        .filter(voter -> haveAll.contains(voter.getId()))
        .map(RaftPeers::name)
        .toList();
  }

  private void handOverTo(String successor) {
    LOG.warn(
        "this node's disk has stalled for {} ms: transferring the leadership to {}",
        LIMIT * LOOK_MILLIS,
        successor);
    var _ =
        handOver
            .apply(successor)
            .whenComplete((_, failure) -> {
              if (failure != null) {
                // The transfer may still have succeeded: this node must write the new term
                // before it sees that.
                LOG.warn("the transfer to {} is unconfirmed: {}", successor, failure.getMessage());
              }
            });
  }
}
