package dev.trivet.replicate.server;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import dev.trivet.errors.ErrorCode;
import dev.trivet.replicate.membership.RemovalDetector;
import java.time.Duration;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Stops the node if its Raft server has stopped. Ratis closes itself after a long pause, a failure
 * of one of its threads, or the node's removal, and the process would otherwise keep running.
 *
 * <p>Owns the duty {@code replica-watch}, which also compares state hashes.
 */
final class ReplicaWatchdog implements AutoCloseable {
  /** A received snapshot may pause Ratis for a while; a longer pause counts as permanent. */
  private static final long MAX_PAUSE_NANOS = Duration.ofMinutes(2).toNanos();

  private final RaftServer server;
  private final RaftServer.Division division;
  private final RemovalDetector removalDetector;
  private final DigestComparison digests;
  private final Consumer<Throwable> onFatal;
  private final Duty duty;

  /** When Ratis was first seen paused; 0 while it is not. */
  private long pausedSince;

  ReplicaWatchdog(
      RaftServer server,
      RaftServer.Division division,
      RemovalDetector removalDetector,
      DigestComparison digests,
      Consumer<Throwable> onFatal,
      Duration every) {
    this.server = server;
    this.division = division;
    this.removalDetector = removalDetector;
    this.digests = digests;
    this.onFatal = onFatal;
    this.duty = Duty.named("replica-watch", Schedule.timeCritical(every)).running(this::step);
  }

  void start(DutyRunner runner) {
    runner.start(duty);
  }

  @Override
  public void close() {
    duty.close();
  }

  private void step() throws InterruptedException {
    try {
      check();
      digests.round();
    } catch (RuntimeException e) {
      // A node that cannot tell whether its Raft server runs must not keep serving.
      onFatal.accept(e);
      throw e;
    }
  }

  private void check() {
    LifeCycle.State ofServer = server.getLifeCycleState();
    LifeCycle.State ofDivision = division.getInfo().getLifeCycleState();
    boolean isOver = isOver(ofServer) || isOver(ofDivision);
    if ((isOver || !division.getInfo().isLeader()) && removalDetector.isRemoved()) {
      onFatal.accept(
          ErrorCode.NOT_A_MEMBER.exception(
              division.getId() + " was removed from the cluster and must stop"));
    } else if (isOver) {
      onFatal.accept(
          new IllegalStateException(
              "Raft has shut itself down (%s, %s); see the lines before"
                  .formatted(ofServer, ofDivision)));
    } else if (isPausedForGood(ofDivision)) {
      onFatal.accept(
          new IllegalStateException("Raft is " + ofDivision + " for more than two minutes"));
    }
  }

  private boolean isPausedForGood(LifeCycle.State state) {
    if (state != LifeCycle.State.PAUSING && state != LifeCycle.State.PAUSED) {
      pausedSince = 0;
      return false;
    }
    long now = System.nanoTime();
    if (pausedSince == 0) {
      pausedSince = now;
    }
    return now - pausedSince > MAX_PAUSE_NANOS;
  }

  private static boolean isOver(LifeCycle.State state) {
    return switch (state) {
      case CLOSING, CLOSED, EXCEPTION -> true;
      case NEW, STARTING, RUNNING, PAUSING, PAUSED -> false;
    };
  }
}
