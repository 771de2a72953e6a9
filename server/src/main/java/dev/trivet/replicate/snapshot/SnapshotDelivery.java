package dev.trivet.replicate.snapshot;

import io.grpc.Channel;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a follower the snapshots that it needs, with growing backoff after a failure. Confined to
 * the thread of the follower's appender.
 */
public final class SnapshotDelivery {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotDelivery.class);
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LogAppender appender;
  private final Supplier<Channel> channel;
  private final LogRetentionPin logRetentionPin;
  private long notBefore = System.nanoTime();
  private long pauseNanos = PAUSE_NANOS;

  /** Whether the last attempt got no response. Further attempts of that kind are not logged. */
  private boolean isUnreachable;

  public SnapshotDelivery(
      LogAppender appender, Supplier<Channel> channel, LogRetentionPin logRetentionPin) {
    this.appender = appender;
    this.channel = channel;
    this.logRetentionPin = logRetentionPin;
  }

  public boolean isPausing() {
    return System.nanoTime() - notBefore < 0;
  }

  /** Blocks until the snapshot has arrived or the transfer has failed. */
  public void deliver(SnapshotInfo snapshot) {
    if (!isUnreachable) {
      LOG.info("{}: sends the snapshot of {}", appender, snapshot.getTermIndex());
    }
    FollowerInfo follower = appender.getFollower();
    SnapshotSender sender =
        new SnapshotSender(
            appender::isRunning,
            reply -> {
              follower.updateLastRpcResponseTime();
              var _ = appender.onFollowerTerm(reply.getTerm());
            });
    SnapshotDirectories snapshotDirectories =
        (SnapshotDirectories) appender.getServer().getStateMachine().getStateMachineStorage();
    logRetentionPin.keep(snapshotDirectories.hold());
    try {
      sender.send(
          channel.get(),
          appender.newInstallSnapshotRequests(UUID.randomUUID().toString(), snapshot));
      pauseNanos = PAUSE_NANOS;
      isUnreachable = false;
      follower.setAttemptedToInstallSnapshot();
      follower.setSnapshotIndex(snapshot.getIndex());
      logRetentionPin.catchUp();
      LOG.info("{}: the snapshot of {} has arrived", appender, snapshot.getTermIndex());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      if (!isUnreachable || sender.hasResponded()) {
        LOG.warn("{}: the snapshot has not arrived: {}", appender, e.getMessage());
      }
      isUnreachable = !sender.hasResponded();
      LOG.debug("{}: the snapshot has not arrived", appender, e);
      logRetentionPin.release();
      snapshotDirectories.lookAgain();
      notBefore = System.nanoTime() + pauseNanos;
      // A failed transfer is expensive, so it backs off for longer. Probing a node that is down is
      // cheap.
      long longest = sender.hasResponded() ? MAX_PAUSE_NANOS : 2 * PAUSE_NANOS;
      pauseNanos = Math.min(2 * pauseNanos, longest);
    }
  }
}
