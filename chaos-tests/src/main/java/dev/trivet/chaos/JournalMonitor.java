package dev.trivet.chaos;

import dev.trivet.chaos.check.JournalUse;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.environment.JournalCounters;
import dev.trivet.chaos.environment.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads the nodes' journal counters between faults, for {@link JournalUse}. Not thread-safe. */
final class JournalMonitor {
  private static final Duration APPEND_LIMIT = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(300);

  private final Environment environment;
  private final List<JournalUse.Observation> observations = new ArrayList<>();

  /** By process id, because a restart resets the counters. */
  private final Map<Long, JournalCounters> latest = new HashMap<>();

  private List<ProcessHandle> previousMounts = List.of();

  JournalMonitor(Environment environment) {
    this.environment = environment;
  }

  /**
   * Waits until every node appends, so that the next fault hits an open journal.
   *
   * @param faults those since the previous call
   */
  void observe(List<String> faults, List<ProcessHandle> mounts) throws InterruptedException {
    JournalCounters before = total();
    List<Node> idle = new ArrayList<>(environment.nodes());
    Map<Node, Long> first = new HashMap<>();
    long deadline = System.nanoTime() + APPEND_LIMIT.toNanos();
    while (true) {
      idle.removeIf(node -> hasAppended(node, first));
      if (idle.isEmpty() || System.nanoTime() - deadline > 0) {
        break;
      }
      Thread.sleep(POLL);
    }
    JournalCounters after = total();
    JournalUse.Observation seen =
        new JournalUse.Observation(
            faults,
            idle.stream().map(Node::name).toList(),
            after.appends() - before.appends(),
            after.replayedEntries() - before.replayedEntries(),
            !previousMounts.stream().allMatch(ProcessHandle::isAlive));
    previousMounts = mounts;
    observations.add(seen);
    System.err.printf(
        "    journal: %d appends, %d entries replayed%s%n",
        seen.appends(),
        seen.replayedEntries(),
        idle.isEmpty() ? "" : "; NOT IN USE on " + seen.idleNodes());
  }

  Judgement judge() {
    return JournalUse.check(observations);
  }

  /** Whether the node's counter has passed its first reading. An unreachable node's has not. */
  private boolean hasAppended(Node node, Map<Node, Long> first) {
    try {
      JournalCounters now = JournalCounters.at(node.endpoint());
      latest.put(node.local().pid(), now);
      return now.appends() > first.computeIfAbsent(node, _ -> now.appends());
    } catch (IOException _) {
      return false;
    }
  }

  private JournalCounters total() {
    return new JournalCounters(
        latest.values().stream().mapToLong(JournalCounters::appends).sum(),
        latest.values().stream().mapToLong(JournalCounters::replayedEntries).sum());
  }
}
