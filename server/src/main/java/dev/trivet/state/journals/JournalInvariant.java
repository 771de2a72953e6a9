package dev.trivet.state.journals;

/**
 * The invariants of ADR 6 that a node checks as it runs. A violation stops the node in apply, and
 * keeps a holder from responding. No request, however wrong, may be able to cause one.
 */
public enum JournalInvariant {
  ACKNOWLEDGED_IS_SYNCED,
  STORE_IS_PREFIX,
  TAIL_FOLLOWS_SEAL,
  ONLY_APPLIED_IS_DISCARDED,
  OTHERS_WAIT_FOR_CLOSE;

  /** An invariant does not hold, which is a bug. */
  public static final class Violation extends IllegalStateException {
    private Violation(String message) {
      super(message);
    }
  }

  public void require(boolean holds, String otherwise) {
    if (!holds) {
      throw new Violation(this + " is violated: " + otherwise);
    }
  }
}
