package dev.trivet.bench.churn;

/**
 * A broken guarantee.
 *
 * @param kind which guarantee was broken
 * @param what a description for display
 */
record Violation(Kind kind, String what) {
  enum Kind {
    /** A watcher did not receive a write, or not before a later event or notification. */
    MISSED,
    /** A watcher received a write twice, or after a later one. */
    REPEATED,
    /** An event's previous value differs from the one that the watcher received before. */
    WRONG_PREVIOUS,
    /** A progress notification has a lower revision than one that was already received. */
    PROGRESS_BACK,
    /** A transaction found another mod revision than the key's only writer had left there. */
    CONFLICT,
    /** A list's pages overlap, are out of order, or are not of one revision. */
    TORN_LIST
  }

  String text() {
    return kind + ": " + what;
  }
}
