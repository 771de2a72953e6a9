package dev.trivet.chaos.history.lease;

/** A call on one lease, or on a key that is attached to it. */
public sealed interface LeaseCall {
  /** Its id. */
  long lease();

  /** Returns {@link LeaseResult.Alive}. */
  record Grant(long lease) implements LeaseCall {}

  /** Returns {@link LeaseResult.Alive} or {@link LeaseResult.Ended}. */
  record Renew(long lease) implements LeaseCall {}

  /**
   * Puts a key that lives as long as the lease; returns {@link LeaseResult.Attached} or {@link
   * LeaseResult.Ended}. No key is attached to two leases, and none is deleted.
   */
  record Attach(long lease, String key) implements LeaseCall {}

  /**
   * Reads the attached key, not from a node that may be behind; returns {@link LeaseResult.There}
   * or {@link LeaseResult.Gone}.
   */
  record Look(long lease, String key) implements LeaseCall {}

  /** Returns {@link LeaseResult.Ended}. */
  record Revoke(long lease) implements LeaseCall {}
}
