package dev.trivet.localio;

/** An action for a command that a signal stops, until this is closed. */
public final class ExitHook implements AutoCloseable {
  private final Thread thread;

  private ExitHook(Thread thread) {
    this.thread = thread;
  }

  /** Does nothing if the JVM is exiting already. */
  public static ExitHook add(Runnable action) {
    Thread thread = new Thread(action, "cleanup");
    try {
      Runtime.getRuntime().addShutdownHook(thread);
    } catch (IllegalStateException _) {
      // The next run cleans up, as after SIGKILL.
    }
    return new ExitHook(thread);
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(thread);
    } catch (IllegalStateException _) {
      // The JVM is exiting, and runs it.
    }
  }
}
