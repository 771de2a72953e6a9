package dev.trivet.client.internal.threads;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Makes the library's threads. They are daemon platform threads, because virtual ones share their
 * carriers with the program's. Those are never preempted, so one that computes would stall this
 * client until it lost its sessions. Each caller bounds the number that it starts.
 */
public final class BackgroundThreads {
  private static final long IDLE_SECONDS = 1;

  private static final Executor CALLBACKS =
      Executors.newCachedThreadPool(named("trivet-callback").factory());

  /** Not the JDK's timer for futures, which the program's own stages can block. */
  private static final ScheduledThreadPoolExecutor TIMER = newTimer();

  private BackgroundThreads() {}

  private static ScheduledThreadPoolExecutor newTimer() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(1, named("trivet-timer").factory());
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  /**
   * Runs a task that may call the program's code, and so may block. It never waits for a thread.
   * There is at most one such task for each pending call or lease.
   */
  public static void callBack(Runnable task) {
    CALLBACKS.execute(task);
  }

  /** Runs a task later. It must not block. */
  public static Future<?> after(Duration delay, Runnable task) {
    return TIMER.schedule(task, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS);
  }

  /** Runs an action with {@link #callBack} unless a future completes within the limit. */
  public static void onTimeout(CompletableFuture<?> future, Duration limit, Runnable action) {
    if (!future.isDone()) {
      Future<?> timeout = after(limit, () -> callBack(action));
      var _ = future.whenComplete((result, failure) -> timeout.cancel(false));
    }
  }

  public static Thread.Builder named(String name) {
    return Thread.ofPlatform().daemon().inheritInheritableThreadLocals(false).name(name);
  }

  /**
   * Runs tasks in order on a limited number of threads. Idle threads end, so it needs no closing.
   * The caller bounds the number of tasks, and none of them may wait for another.
   */
  public static Executor pool(String name, int maxThreads) {
    return pool(named(name).factory(), maxThreads);
  }

  static Executor pool(ThreadFactory threads, int maxThreads) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            maxThreads,
            maxThreads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            threads);
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
