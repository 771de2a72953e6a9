package dev.trivet.installer.copy;

import dev.trivet.client.ByteSize;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.TaskSpec;
import dev.trivet.docker.swarm.Constraints;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.ClusterSpace;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Decides whether the servers have room for a copy. It does no I/O. */
final class Room {
  /** For a task whose service names neither a reservation nor a limit. */
  private static final long DEFAULT_TASK_BYTES = 128L << 20;

  /** Stays free on each server. */
  private static final long SPARE_MEMORY_BYTES = 256L << 20;

  /** A clone takes space only as it is written to. */
  private static final long CLONE_BYTES = 1L << 30;

  private static final long SPARE_DISK_BYTES = 64L << 20;

  private Room() {}

  static long memoryOf(TaskSpec task) {
    return task.needs().memoryBytes() > 0
        ? task.needs().memoryBytes()
        : task.memoryLimitBytes() > 0 ? task.memoryLimitBytes() : DEFAULT_TASK_BYTES;
  }

  /**
   * Throws CHECK_FAILED unless all tasks fit. Swarm does not know what is free, so this returns, by
   * the name of each service, the ids of the servers that it must avoid.
   *
   * @param free the available bytes of each server, by its id
   * @param hasSpares whether only one replica of a service runs
   */
  static Map<String, List<String>> place(
      List<ServiceSpec> services,
      List<SwarmNode> servers,
      Map<String, Long> free,
      Predicate<ServiceSpec> hasSpares) {
    Map<String, Long> left = new HashMap<>();
    servers.forEach(
        server -> left.put(server.id(), free.getOrDefault(server.id(), 0L) - SPARE_MEMORY_BYTES));
    Map<String, List<String>> avoided = new HashMap<>();
    for (ServiceSpec service :
        services.stream()
            .sorted(Comparator.comparingLong(each -> -memoryOf(each.task())))
            .toList()) {
      long bytes = memoryOf(service.task());
      List<String> allowed =
          servers.stream()
              .filter(server -> Constraints.against(service.task(), server).isEmpty())
              .map(SwarmNode::id)
              .toList();
      List<String> tight =
          allowed.stream().filter(id -> left.getOrDefault(id, 0L) < bytes).toList();
      long tasks =
          service.isGlobal()
              ? Math.max(1, allowed.size() - tight.size())
              : hasSpares.test(service) ? Math.min(1, service.replicas()) : service.replicas();
      for (long task = 0; task < tasks && !allowed.isEmpty(); task++) {
        String roomiest =
            Collections.max(allowed, Comparator.comparingLong(id -> left.getOrDefault(id, 0L)));
        if (left.merge(roomiest, -bytes, Long::sum) < 0) {
          throw ErrorCode.CHECK_FAILED.exception(
              "no server has %s of memory left for a copy of %s; stop another copy or service, or add --ignore-memory if it needs less"
                  .formatted(ByteSize.format(bytes), service.name()));
        }
      }
      avoided.put(service.name(), tight);
    }
    return avoided;
  }

  /**
   * Throws CHECK_FAILED unless the cluster can store what is fetched, and some changes of the
   * clones.
   */
  static void requireSpace(ClusterSpace space, long fetchedBytes, long clonedBytes) {
    long needed = fetchedBytes + Math.min(clonedBytes, CLONE_BYTES) + SPARE_DISK_BYTES;
    // A total of zero means that the members have not reported their disks.
    if (space.getTotalBytes() > 0 && needed > space.getAvailableBytes()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the copy needs %s, and the cluster has room for %s; see 'trivet df'"
              .formatted(ByteSize.format(needed), ByteSize.format(space.getAvailableBytes())));
    }
  }
}
