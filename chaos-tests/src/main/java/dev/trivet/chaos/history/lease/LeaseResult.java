package dev.trivet.chaos.history.lease;

import java.time.Duration;

/** A response about a lease. */
public sealed interface LeaseResult {
  /**
   * It was granted or renewed.
   *
   * @param timeToLive how long it lasts from then on
   */
  record Alive(Duration timeToLive) implements LeaseResult {}

  /** It is not there: it expired, or was revoked. */
  record Ended() implements LeaseResult {}

  /** The key is put. */
  record Attached() implements LeaseResult {}

  /** The key is there. */
  record There() implements LeaseResult {}

  /** The key is not there. */
  record Gone() implements LeaseResult {}
}
