package dev.trivet.chaos.workload.stress;

import dev.trivet.chaos.workload.stress.Status.Call;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Finds calls that never return. Calls may wait without a limit during an outage, so it is used
 * only between faults, and holds up the next fault while a call is overdue.
 *
 * @param suspectAge a call that is older must return before the next fault
 * @param limit how long a call may take while the cluster is healthy
 */
record Watchdog(Duration suspectAge, Duration limit) {
  /** A killed mount delays calls for 15 seconds, and one that does not acknowledge for 30. */
  static final Watchdog DEFAULT = new Watchdog(Duration.ofSeconds(25), Duration.ofSeconds(60));

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Waits for the suspect calls, and describes each team's oldest one that does not return. */
  List<String> awaitSuspectCalls(List<RoleProcesses> teams) throws InterruptedException {
    long start = System.nanoTime();
    while (true) {
      List<String> stuck = callsBefore(start - suspectAge.toNanos(), teams);
      if (stuck.isEmpty() || System.nanoTime() - start > limit.toNanos()) {
        return stuck;
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private static List<String> callsBefore(long nanos, List<RoleProcesses> teams) {
    List<String> descriptions = new ArrayList<>();
    for (RoleProcesses team : teams) {
      List<Call> calls =
          team.status().runningCalls().stream()
              .filter(call -> call.sinceNanos() - nanos < 0)
              .sorted(Comparator.comparingLong(Call::sinceNanos))
              .toList();
      if (!calls.isEmpty() && !team.isFinished()) {
        Call oldest = calls.getFirst();
        descriptions.add(
            "%s: %s has not returned for %d s (process %d, waiting in %s); stuck calls: %d"
                .formatted(
                    team.role(),
                    oldest.text(),
                    Duration.ofNanos(System.nanoTime() - oldest.sinceNanos()).toSeconds(),
                    oldest.pid(),
                    kernelFunction(oldest.pid()),
                    calls.size()));
      }
    }
    return descriptions;
  }

  private static String kernelFunction(long pid) {
    try {
      return Files.readString(Path.of("/proc", Long.toString(pid), "wchan"));
    } catch (IOException _) {
      return "an unknown function";
    }
  }
}
