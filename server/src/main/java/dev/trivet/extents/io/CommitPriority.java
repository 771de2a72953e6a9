package dev.trivet.extents.io;

import java.time.InstantSource;

/**
 * Lets a node's background work give way to commits. While these arrive, all such work together
 * starts steps only in the first quarter of each period, so it is slowed but never stopped. Periods
 * follow the wall clock, so that a copy's source and its target are busy at the same time.
 *
 * <p>Thread-safe.
 */
public final class CommitPriority {
  static final long PERIOD_MILLIS = 400;
  static final long SLOT_MILLIS = PERIOD_MILLIS / 4;

  /** Commits count as arriving for this long after each one. */
  static final long ACTIVE_MILLIS = 250;

  private final InstantSource clock;
  private volatile long commitMillis;
  private volatile long remoteCommitMillis;

  public CommitPriority(InstantSource clock) {
    this.clock = clock;
  }

  /** This node has synced a small write for which a client waits. */
  public void noteCommit() {
    commitMillis = clock.millis();
  }

  /** A node from which this one copies is serving commits. */
  public void noteRemoteCommit() {
    remoteCommitMillis = clock.millis();
  }

  public boolean isServingCommits() {
    return isRecent(commitMillis);
  }

  /**
   * Waits until background work may take its next step. An interrupt ends the wait, and stays set.
   */
  public void giveWay() {
    long millis = delayMillis();
    if (millis > 0) {
      try {
        Thread.sleep(millis);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }

  long delayMillis() {
    long phase = Math.floorMod(clock.millis(), PERIOD_MILLIS);
    return phase >= SLOT_MILLIS && (isServingCommits() || isRecent(remoteCommitMillis))
        ? PERIOD_MILLIS - phase
        : 0;
  }

  /** The clock may have been set back. */
  private boolean isRecent(long millis) {
    return Math.abs(clock.millis() - millis) < ACTIVE_MILLIS;
  }
}
