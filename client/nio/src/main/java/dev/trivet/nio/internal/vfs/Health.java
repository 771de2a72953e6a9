package dev.trivet.nio.internal.vfs;

/**
 * The state of a volume's sessions.
 *
 * @param problem empty while it is connected
 * @param reopenings how many sessions have followed the first
 * @param losses how many sessions have ended with changes that were not durable
 */
public record Health(State state, String problem, int reopenings, int losses) {
  /** The states that the API describes. */
  public enum State {
    CONNECTED,
    DISCONNECTED,
    REOPENING,
    ENDED,
    CLOSED
  }
}
