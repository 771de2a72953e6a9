package dev.trivet.extents.moves;

import dev.trivet.duties.Progress;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.placement.Placement;
import dev.trivet.metrics.MetricsPage;
import dev.trivet.replicate.CommandLog;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * This node's part in moving partitions. The caller runs {@link #fill} and {@link #sweep}
 * repeatedly, each on one thread.
 */
public final class PartitionMoves {
  private final PartitionFiller filler;
  private final StraySweeper sweeper;

  /**
   * @param nanoClock monotonic; decides when to retry
   */
  public PartitionMoves(
      LocalExtents local, Placement placement, CommandLog log, LongSupplier nanoClock) {
    // A partition may come back while it is being emptied. With this lock, the filler never counts
    // a file that the sweeper has decided to unlink.
    Lock unlinking = new ReentrantLock(true);
    this.filler = new PartitionFiller(local, placement, log, unlinking, nanoClock);
    this.sweeper = new StraySweeper(local, placement, log, unlinking, nanoClock);
  }

  /**
   * Copies incoming partitions and reports those that are complete, until nothing more can be done
   * now.
   */
  public void fill() throws InterruptedException, ExecutionException, TimeoutException {
    filler.run();
  }

  /** The name of the error for which no incoming move makes progress, or empty. Thread-safe. */
  public String stallError() {
    return filler.stallError();
  }

  /** Unlinks what has moved away. */
  public void sweep() throws InterruptedException, ExecutionException, TimeoutException {
    sweeper.run();
  }

  public Progress fillProgress() {
    return filler.progress();
  }

  public Progress sweepProgress() {
    return sweeper.progress();
  }

  /** A {@link dev.trivet.metrics.MetricSource}. Thread-safe. */
  public void addMetrics(MetricsPage page) {
    page.counter(
        "trivet_move_received_bytes_total",
        "Bytes copied for partitions that move to this node.",
        filler.receivedBytes());
  }
}
