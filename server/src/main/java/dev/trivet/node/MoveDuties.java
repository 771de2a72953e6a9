package dev.trivet.node;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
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
  private final List<Duty> duties;

  public MoveDuties(Placement placement, PartitionMoves moves) {
    this.placement = placement;
    this.duties =
        List.of(
            Duty.named("placement", Schedule.every(ROUND)).running(placement::refresh),
            Duty.named("partition-filler", Schedule.every(ROUND))
                .showing(moves.fillProgress())
                .running(moves::fill),
            Duty.named("stray-sweeper", Schedule.every(ROUND))
                .showing(moves.sweepProgress())
                .running(moves::sweep));
  }

  public void start(DutyRunner runner) {
    placement.refresh();
    duties.forEach(runner::start);
  }

  @Override
  public void close() {
    duties.forEach(Duty::close);
  }
}
