package dev.trivet.files.queue;

/** The eight invariants of ADR 6 in its order, and the two guarantees that follow from them. */
public enum Invariant {
  NUMBER_IDENTIFIES_CHANGE,
  ACKNOWLEDGED_IS_SYNCED,
  STORE_IS_PREFIX,
  TAIL_FOLLOWS_SEAL,
  LOSS_IS_NOT_END,
  ONLY_APPLIED_IS_DISCARDED,
  OTHERS_WAIT_FOR_CLOSE,
  NAMED_EXTENT_IS_KEPT,
  NO_FSYNC_IS_LOST,
  QUORUM_MAKES_PROGRESS;

  void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new AssertionError(this + " is violated: " + otherwise);
    }
  }
}
