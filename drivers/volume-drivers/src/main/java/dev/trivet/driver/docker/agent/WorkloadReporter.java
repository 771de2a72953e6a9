package dev.trivet.driver.docker.agent;

import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.proto.log.DescribeSession;
import dev.trivet.proto.log.Workload;
import io.grpc.StatusRuntimeException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the cluster which services and containers use each mount, which Docker does not name in its
 * calls to a driver. The console shows them, and spares find the holder's task by them. Confined to
 * one thread.
 */
final class WorkloadReporter {
  private static final Logger LOG = LoggerFactory.getLogger(WorkloadReporter.class);

  // The limits of DescribeSession.
  private static final int MAX_PER_VOLUME = 16;
  private static final int MAX_NAME_CHARS = 128;

  private final DockerApi docker;
  private final Supplier<Map<String, Long>> sessionIds;
  private final Consumer<DescribeSession> cluster;

  /** What the cluster has accepted, by the id of an open session. */
  private final Map<Long, DescribeSession> reported = new HashMap<>();

  /**
   * @param sessionIds of the open mounts, by volume
   * @param cluster sends a description, or throws {@link StatusRuntimeException}
   */
  WorkloadReporter(
      DockerApi docker, Supplier<Map<String, Long>> sessionIds, Consumer<DescribeSession> cluster) {
    this.docker = docker;
    this.sessionIds = sessionIds;
    this.cluster = cluster;
  }

  /** Sends the descriptions that have changed. Returns false if the cluster did not accept one. */
  boolean report() {
    Map<String, Long> sessions = sessionIds.get();
    reported.keySet().retainAll(sessions.values());
    List<ContainerSummary> containers =
        sessions.isEmpty() ? List.of() : docker.containers(DockerApi.ALL);
    boolean isAccepted = true;
    for (Map.Entry<String, Long> session : sessions.entrySet()) {
      DescribeSession wanted =
          DescribeSession.newBuilder()
              .setSessionId(session.getValue())
              .addAllWorkloads(workloadsOf(session.getKey(), containers))
              .build();
      if (wanted.equals(reported.remove(wanted.getSessionId())) || send(wanted)) {
        reported.put(wanted.getSessionId(), wanted);
      } else {
        isAccepted = false;
      }
    }
    return isAccepted;
  }

  private boolean send(DescribeSession description) {
    try {
      cluster.accept(description);
      return true;
    } catch (StatusRuntimeException e) {
      LOG.debug("failed to report the containers of a mount: {}", e.getMessage());
      return false;
    }
  }

  private static List<Workload> workloadsOf(String volume, List<ContainerSummary> containers) {
    return containers.stream()
        .filter(container -> VolumeUsers.volumesOf(container.mounts()).contains(volume))
        .map(container ->
            Workload.newBuilder()
                .setService(shortened(serviceOf(container)))
                .setContainer(shortened(container.name()))
                .build())
        .filter(workload -> !workload.getContainer().isEmpty())
        .sorted(Comparator.comparing(Workload::getContainer))
        .distinct()
        .limit(MAX_PER_VOLUME)
        .toList();
  }

  private static String serviceOf(ContainerSummary container) {
    String swarm = container.label(ContainerSummary.SERVICE_NAME_LABEL);
    String compose = container.label("com.docker.compose.service");
    return !swarm.isEmpty() || compose.isEmpty()
        ? swarm
        : container.label("com.docker.compose.project") + "-" + compose;
  }

  private static String shortened(String name) {
    return name.substring(0, Math.min(name.length(), MAX_NAME_CHARS));
  }
}
