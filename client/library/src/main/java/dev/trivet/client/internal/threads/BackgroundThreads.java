package dev.trivet.client.internal.threads;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Makes the library's threads. They are daemon platform threads, because virtual ones share their
 * carriers with the program's. Those are never preempted, so one that computes would stall this
 * client until it lost its sessions. Each caller bounds the number that it starts.
 */
public final class BackgroundThreads {
  private static final long IDLE_SECONDS = 1;

  private BackgroundThreads() {}

  public static Thread.Builder named(String name) {
    return Thread.ofPlatform().daemon().inheritInheritableThreadLocals(false).name(name);
  }

  /**
   * Runs tasks in order on a limited number of threads. Idle threads end, so it needs no closing.
   * The caller bounds the number of tasks, and none of them may wait for another.
   */
  public static Executor pool(String name, int maxThreads) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            maxThreads,
            maxThreads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            named(name).factory());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
