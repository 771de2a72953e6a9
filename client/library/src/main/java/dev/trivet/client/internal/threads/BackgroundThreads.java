package dev.trivet.client.internal.threads;

/**
 * Chooses virtual threads where that is safe. Before Java 24, one that waits in a monitor occupies
 * its carrier, and a few of those stop all others. They may be the program's own, waiting for this
 * client. Daemon threads are used there.
 */
public final class BackgroundThreads {
  private static final boolean ARE_VIRTUAL = Runtime.version().feature() >= 24;

  private BackgroundThreads() {}

  public static Thread.Builder named(String name) {
    return ARE_VIRTUAL ? Thread.ofVirtual().name(name) : Thread.ofPlatform().daemon().name(name);
  }
}
