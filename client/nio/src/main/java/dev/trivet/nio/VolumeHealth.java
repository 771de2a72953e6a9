package dev.trivet.nio;

import dev.trivet.nio.internal.vfs.Health;

/** The state of a volume's file system at one instant; see {@link TrivetFileSystems#health}. */
public final class VolumeHealth {
  /** Whether calls work. */
  public enum State {
    /** The session is live. */
    CONNECTED,
    /** The cluster has not renewed the session in time. Calls wait for it. */
    DISCONNECTED,
    /** The session has ended, and a new one is being opened. Calls wait for it. */
    REOPENING,
    /** The session has ended, and none follows. Calls fail. */
    ENDED,
    /** The program has closed the file system. */
    CLOSED
  }

  private final Health health;

  VolumeHealth(Health health) {
    this.health = health;
  }

  /** Returns whether the state is {@link State#CONNECTED}. */
  public boolean isHealthy() {
    return state() == State.CONNECTED;
  }

  public State state() {
    return switch (health.state()) {
      case CONNECTED -> State.CONNECTED;
      case DISCONNECTED -> State.DISCONNECTED;
      case REOPENING -> State.REOPENING;
      case ENDED -> State.ENDED;
      case CLOSED -> State.CLOSED;
    };
  }

  /** Returns a text for people; empty while the file system is healthy. */
  public String problem() {
    return health.problem();
  }

  /** Returns how many new sessions the file system has opened. Each has ended all its locks. */
  public int reopenings() {
    return health.reopenings();
  }

  /** Returns how many sessions have ended with changes that were not yet durable. */
  public int losses() {
    return health.losses();
  }

  @Override
  public String toString() {
    return isHealthy() ? state().name() : state() + ": " + problem();
  }
}
