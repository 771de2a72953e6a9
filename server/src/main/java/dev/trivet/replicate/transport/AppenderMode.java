package dev.trivet.replicate.transport;

/** How a {@link StreamingAppender} reaches its follower. */
enum AppenderMode {
  /** One request at a time, on the appender's thread. This is the first mode. */
  CATCH_UP,

  /** The same, while a stream is being opened or waits for the follower to be in step. */
  OPENING,

  /** Entries go out on the stream without waiting for responses, on any thread. */
  STREAMING,

  /** The appender's thread sends a snapshot, and nothing else. */
  SNAPSHOT;

  boolean canBecome(AppenderMode next) {
    return switch (this) {
      case CATCH_UP -> next == OPENING || next == SNAPSHOT;
      case OPENING -> next == STREAMING || next == CATCH_UP;
      case STREAMING, SNAPSHOT -> next == CATCH_UP;
    };
  }
}
