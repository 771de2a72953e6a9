package dev.trivet.replicate;

import com.google.common.util.concurrent.ForwardingExecutorService;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import org.apache.ratis.server.RaftServer;

/**
 * Has the network's thread make a follower's answer to entries that are on disk. Ratis wakes a
 * thread of its pool for it, which then wakes that one.
 *
 * <p>These answers are all that the log's thread gives to the pool. They take no lock that the
 * network's thread does not take when it hands the entries over. The log's own thread must not make
 * them: who holds the log's lock may be waiting for it.
 */
final class PromptAnswers extends ForwardingExecutorService {
  private static final String POOL = "serverExecutor";

  private final ExecutorService pool;
  private final BooleanSupplier isLogThread;
  private final Executor network;

  private PromptAnswers(ExecutorService pool, BooleanSupplier isLogThread, Executor network) {
    this.pool = pool;
    this.isLogThread = isLogThread;
    this.network = network;
  }

  /** Steps in front of the pool; a thread that still finds the pool itself is served as well. */
  static void install(RaftServer.Division division, BooleanSupplier isLogThread, Executor network) {
    ExecutorService pool = (ExecutorService) RatisParts.of(division, POOL);
    RatisParts.replace(division, POOL, new PromptAnswers(pool, isLogThread, network));
  }

  @Override
  protected ExecutorService delegate() {
    return pool;
  }

  @Override
  public void execute(Runnable task) {
    (isLogThread.getAsBoolean() ? network : pool).execute(task);
  }
}
