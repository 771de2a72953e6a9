package dev.trivet.node;

import dev.trivet.extents.moves.PartitionMoves;
import dev.trivet.extents.placement.Placement;
import java.time.Duration;
import java.util.List;

/**
 * Keeps this node's placement current, and runs its part of the layout's moves. Each has a thread,
 * because a copy can take hours.
 */
public final class MoveDuties implements AutoCloseable {
  private static final Duration ROUND = Duration.ofSeconds(1);

  private final Placement placement;
  private final List<PeriodicTask> tasks;

  public MoveDuties(Placement placement, PartitionMoves moves) {
    this.placement = placement;
    this.tasks =
        List.of(
            new PeriodicTask("placement", ROUND, placement::refresh),
            new PeriodicTask("partition-filler", ROUND, moves::fill),
            new PeriodicTask("stray-sweeper", ROUND, moves::sweep));
  }

  public void start() {
    placement.refresh();
    tasks.forEach(PeriodicTask::start);
  }

  @Override
  public void close() {
    tasks.forEach(PeriodicTask::close);
  }
}
