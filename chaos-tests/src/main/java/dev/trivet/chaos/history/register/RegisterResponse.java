package dev.trivet.chaos.history.register;

/** A response of a register. */
public sealed interface RegisterResponse {
  /**
   * The store's revision at the response, which for a change is the revision that it created; 0 if
   * the response has none.
   */
  long revision();

  /**
   * The key is there.
   *
   * @param modRevision of the change that put the value; 0 if the response has none
   */
  record Value(String value, long modRevision, long revision) implements RegisterResponse {}

  /** The key is not there. */
  record Absent(long revision) implements RegisterResponse {}

  /** The put is done. */
  record Done(long revision) implements RegisterResponse {}

  /**
   * The comparison was made.
   *
   * @param swapped whether it held, and so the value was put
   */
  record Swapped(boolean swapped, long revision) implements RegisterResponse {}

  /**
   * The key is gone.
   *
   * @param wasThere whether there was something to delete
   */
  record Deleted(boolean wasThere, long revision) implements RegisterResponse {}
}
