package dev.trivet.files.internal.threads;

import dev.trivet.client.internal.threads.BackgroundThreads;

/** Starts the threads of a mount, as {@link BackgroundThreads} chooses them. */
public final class Threads {

  private Threads() {}

  public static Thread unstarted(String name, Runnable task) {
    return BackgroundThreads.named(name).unstarted(task);
  }

  public static void start(String name, Runnable task) {
    unstarted(name, task).start();
  }

  /** Serves as an executor. */
  public static void execute(Runnable task) {
    start("volume-task", task);
  }
}
