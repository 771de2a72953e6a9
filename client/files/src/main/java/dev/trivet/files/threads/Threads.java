package dev.trivet.files.threads;

import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.client.internal.threads.MountThreads;
import java.util.concurrent.Executor;

/** Starts the threads of a mount. They may be platform threads, so callers bound their number. */
public final class Threads {
  private static final Executor SHORT_TASKS = pool("volume-task", 2);

  private Threads() {}

  public static Thread unstarted(String name, Runnable task) {
    return MountThreads.unstarted(name, task);
  }

  public static void start(String name, Runnable task) {
    unstarted(name, task).start();
  }

  /** As {@link BackgroundThreads#pool(String, int)}, for a pool that all mounts share. */
  public static Executor pool(String name, int maxThreads) {
    return BackgroundThreads.pool(name, maxThreads);
  }

  /** Runs a task on a thread that all mounts share. It must not wait for the cluster. */
  public static void execute(Runnable task) {
    SHORT_TASKS.execute(task);
  }
}
