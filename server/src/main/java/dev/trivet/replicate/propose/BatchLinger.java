package dev.trivet.replicate.propose;

/**
 * Decides how long to delay the next entry. An entry costs about the same with one command or a
 * hundred, and a client that writes in a loop returns soon after its response. Sending as soon as
 * the first client returns would make two half-empty entries per round. The next entry therefore
 * waits for as many commands as the last one completed or held up, but no longer than the last
 * entry took.
 *
 * <p>Each wait that gains nothing is followed by a growing number of entries that do not wait. A
 * single writer never waits.
 *
 * <p>Times are nanoseconds of a monotonic clock. Thread-safe.
 */
final class BatchLinger {
  /** The longest delay, however slow the last entry was. */
  private static final long MAX_WAIT_NANOS = 20_000_000;

  private static final int MISS_PAUSE = 4;
  private static final int MAX_MISS_PAUSE = 256;

  /** One in this many expected commands may be missing from a complete batch. */
  private static final int STRAGGLERS = 8;

  private int expected;
  private long until;
  private boolean hasWaited;
  private int pause = MISS_PAUSE;
  private int entriesWithoutWait;

  /**
   * Records that the entry in flight has completed.
   *
   * @param completed the commands in the entry
   * @param waiting the commands queued after it
   * @param took nanoseconds since the entry was sent
   */
  synchronized void ended(int completed, int waiting, long took, long now) {
    expected = completed + waiting;
    hasWaited = false;
    if (entriesWithoutWait > 0) {
      entriesWithoutWait--;
      until = now;
    } else {
      until = now + Math.min(took, MAX_WAIT_NANOS);
    }
  }

  /** How much longer the queued commands should wait for others; 0 to send them now. */
  synchronized long wait(int waiting, long now) {
    if (isComplete(waiting)) {
      return 0;
    }
    long left = Math.max(0, until - now);
    hasWaited |= left > 0;
    return left;
  }

  /** Records that an entry is sent. */
  synchronized void began(int commands) {
    if (!hasWaited) {
      return;
    }
    if (isComplete(commands)) {
      pause = MISS_PAUSE;
    } else {
      entriesWithoutWait = pause;
      pause = Math.min(2 * pause, MAX_MISS_PAUSE);
    }
  }

  private boolean isComplete(int commands) {
    return commands >= expected - expected / STRAGGLERS;
  }
}
