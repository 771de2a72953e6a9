package dev.trivet.node;

import java.time.Duration;

/** How much key history automatic compaction keeps. The modes are etcd's. */
public sealed interface KeyRetention {
  /** There is no automatic compaction. */
  record All() implements KeyRetention {}

  /** Every revision that was current within this time. */
  record Period(Duration length) implements KeyRetention {}

  /** This many revisions before the current one. */
  record Revisions(long count) implements KeyRetention {}
}
