package dev.trivet.files.internal.threads;

/**
 * Starts virtual threads where that is safe. Before Java 24, one that waits in a monitor occupies
 * its carrier, and a few of those stop all others. Daemon threads are used there.
 */
public final class Threads {
  private static final boolean USES_VIRTUAL_THREADS = Runtime.version().feature() >= 24;

  private Threads() {}

  public static Thread unstarted(String name, Runnable task) {
    Thread.Builder builder =
        USES_VIRTUAL_THREADS ? Thread.ofVirtual() : Thread.ofPlatform().daemon();
    return builder.name(name).unstarted(task);
  }

  public static void start(String name, Runnable task) {
    unstarted(name, task).start();
  }

  /** Serves as an executor. */
  public static void execute(Runnable task) {
    start("volume-task", task);
  }
}
