package dev.trivet.plugin.internal.failover;

import dev.trivet.swarm.docker.internal.Constraints;
import dev.trivet.swarm.docker.internal.api.Service;
import dev.trivet.swarm.docker.internal.api.ServiceSpec;
import dev.trivet.swarm.docker.internal.api.SwarmNode;
import dev.trivet.swarm.docker.internal.api.Task;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** Selects the tasks of a lost server that swarm should replace now. The others are left to it. */
final class MovableTasks {
  static final String LABEL = "dev.trivet.failover";

  private static final Set<String> NO = Set.of("false", "no", "off", "0");

  private MovableTasks() {}

  /**
   * @param tasks all of the service's
   * @param others the servers that are not lost
   */
  static List<Task> of(Service service, List<Task> tasks, String lostId, List<SwarmNode> others) {
    ServiceSpec spec = service.spec();
    // Swarm replaces a removed task whatever the restart policy says.
    if (spec.mode() != ServiceSpec.Mode.REPLICATED
        || !spec.task().restartsAfterFailure()
        || isExempt(spec)) {
      return List.of();
    }
    List<Task> wanted =
        tasks.stream().filter(task -> task.isWanted() && !task.hasStopped()).toList();
    return wanted.stream()
        .filter(task -> task.nodeId().equals(lostId))
        // An update waits for its new task to run, and would wait for a removed one for ever.
        .filter(task -> task.isRunning() || !service.isUpdating())
        .limit(room(spec, wanted, others))
        .toList();
  }

  /** Compose's "labels" and "deploy.labels" are easily confused, so both count. */
  private static boolean isExempt(ServiceSpec spec) {
    return Stream.of(spec.labels(), spec.container().labels())
        .anyMatch(
            labels -> NO.contains(labels.getOrDefault(LABEL, "").strip().toLowerCase(Locale.ROOT)));
  }

  /** How many more tasks the other servers can run. */
  private static long room(ServiceSpec spec, List<Task> wanted, List<SwarmNode> others) {
    long limit = spec.needsPortOfServer() ? 1 : spec.task().maxReplicasPerNode();
    long perServer = limit == 0 ? Integer.MAX_VALUE : Math.min(limit, Integer.MAX_VALUE);
    return others.stream()
        .filter(MovableTasks::takesTasks)
        .filter(server -> Constraints.allow(spec.task(), server))
        .mapToLong(
            server ->
                Math.max(
                    0,
                    perServer
                        - wanted.stream()
                            .filter(task -> task.nodeId().equals(server.id()))
                            .count()))
        .sum();
  }

  /** After an election, a server's status is unknown until it has reported to the new leader. */
  private static boolean takesTasks(SwarmNode server) {
    return server.availability().equals("active") && !server.isDown();
  }
}
