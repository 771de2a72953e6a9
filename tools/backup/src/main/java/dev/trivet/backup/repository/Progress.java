package dev.trivet.backup.repository;

/**
 * Receives the progress of a long command. Called from several threads. A lambda gets only the
 * notes.
 */
public interface Progress {
  /** Adds to the bytes that are to be transferred. */
  default void expect(long bytes) {}

  /** Negative when a transfer starts again. */
  default void advance(long bytes) {}

  /** A line for the user, such as what the command is waiting for. */
  void note(String text);
}
