package dev.trivet.bench.churn;

import dev.trivet.bench.wire.WireClient;
import dev.trivet.bench.wire.WireConnection;
import java.time.Duration;
import java.util.List;

/**
 * Hands out connections round-robin. After a failure a caller takes the next one, so that a node
 * may go down. A broken connection stays broken, and its calls fail at once. Confined to the wire's
 * thread.
 */
final class Connections {
  private final WireClient wire;
  private final List<WireConnection> all;
  private int turn;
  private boolean isStopped;

  Connections(WireClient wire, List<String> endpoints, int each) {
    this.wire = wire;
    this.all = wire.connect(endpoints, each);
  }

  WireConnection next() {
    turn = (turn + 1) % all.size();
    return all.get(turn);
  }

  /** Runs a task periodically until {@link #stop}, starting after one period. */
  void every(Duration time, Runnable work) {
    later(
        time,
        () -> {
          every(time, work);
          work.run();
        });
  }

  /** Runs a task after a delay, unless {@link #stop} comes first. */
  void later(Duration time, Runnable work) {
    if (!isStopped) {
      wire.later(
          () -> {
            if (!isStopped) {
              work.run();
            }
          },
          time.toMillis());
    }
  }

  /** Starts no further tasks. */
  void stop() {
    isStopped = true;
  }
}
