package dev.trivet.client.internal.threads;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Makes the background threads of which each mount has its own. They are {@link BackgroundThreads},
 * unless the system property {@value #LIMIT_PROPERTY} limits those. Further ones are then virtual.
 *
 * <p>A shared volume has nine such threads, and a platform thread takes over 100 KiB outside the
 * heap. The volume drivers set the limit, so that dozens of volumes fit in their containers. They
 * run no user's code, which could occupy the carriers.
 */
public final class MountThreads {
  private static final String LIMIT_PROPERTY = "trivet.mount.platform-threads";

  private static final MountThreads PROCESS =
      new MountThreads(Integer.getInteger(LIMIT_PROPERTY, Integer.MAX_VALUE));

  private final int limit;

  /** Counts running threads, so those that are made at the same time may exceed the limit. */
  private final AtomicInteger platformThreads = new AtomicInteger();

  MountThreads(int limit) {
    this.limit = limit;
  }

  public static Thread unstarted(String name, Runnable task) {
    return PROCESS.create(name, task);
  }

  /** As {@link BackgroundThreads#pool(String, int)}, for the tasks of one mount. */
  public static Executor pool(String name, int maxThreads) {
    return BackgroundThreads.pool(task -> unstarted(name, task), maxThreads);
  }

  Thread create(String name, Runnable task) {
    if (platformThreads.get() >= limit) {
      return Thread.ofVirtual().inheritInheritableThreadLocals(false).name(name).unstarted(task);
    }
    return BackgroundThreads.named(name).unstarted(() -> runCounted(task));
  }

  private void runCounted(Runnable task) {
    platformThreads.incrementAndGet();
    try {
      task.run();
    } finally {
      int remaining = platformThreads.decrementAndGet();
      assert remaining >= 0 : remaining;
    }
  }
}
