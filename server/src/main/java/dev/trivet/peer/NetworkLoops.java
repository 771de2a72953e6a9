package dev.trivet.peer;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;

/**
 * The event loops for all client and peer connections of this process. A forwarded request and its
 * response stay on one thread as they pass between connections; separate groups would wake each
 * other at every step.
 *
 * <p>Nothing that blocks may run on them.
 *
 * <p>There is one loop for each two cores.
 */
public final class NetworkLoops {
  // The other half of the cores is left for the log, the state machine and blocking calls.
  private static final int CORES_PER_LOOP = 2;

  private NetworkLoops() {}

  /** The group, which lives as long as the process. */
  public static EventLoopGroup group() {
    return Holder.GROUP;
  }

  /** One thread of the group, always the same. */
  public static EventLoop one() {
    return Holder.ONE;
  }

  /**
   * Runs a task on the calling event loop after it has read its pending input. If the caller is not
   * an event loop of the group, runs it on one that is.
   */
  public static void afterwards(Runnable task) {
    for (EventExecutor thread : group()) {
      if (thread.inEventLoop()) {
        thread.execute(task);
        return;
      }
    }
    one().execute(task);
  }

  private static final class Holder {
    static final EventLoopGroup GROUP =
        new MultiThreadIoEventLoopGroup(
            Math.max(1, Runtime.getRuntime().availableProcessors() / CORES_PER_LOOP),
            new DefaultThreadFactory("network", true),
            EpollIoHandler.newFactory());
    static final EventLoop ONE = GROUP.next();
  }
}
