package dev.trivet.swarm.docker.internal.moves;

import dev.trivet.proto.internal.services.Footprint;
import dev.trivet.swarm.docker.internal.api.DockerApi;
import dev.trivet.swarm.docker.internal.api.Service;
import dev.trivet.swarm.docker.internal.api.SwarmApi;
import dev.trivet.swarm.docker.internal.api.SwarmNode;
import dev.trivet.swarm.docker.internal.api.Task;
import java.util.List;
import java.util.Map;

/**
 * A whole swarm at one moment.
 *
 * @param tasks with those that have ended
 * @param footprints by the id of their service; a new service has none
 */
public record SwarmView(
    List<SwarmNode> servers,
    List<Service> services,
    List<Task> tasks,
    Map<String, Footprint> footprints) {
  /** The services are read last, so that none is older than its tasks. */
  public static SwarmView read(SwarmApi swarm, Map<String, Footprint> footprints) {
    List<SwarmNode> servers = swarm.nodes();
    List<Task> tasks = swarm.tasks(DockerApi.ALL);
    return new SwarmView(servers, swarm.services(), tasks, footprints);
  }

  public List<Task> tasksOf(Service service) {
    return tasks.stream().filter(task -> task.serviceId().equals(service.id())).toList();
  }

  Footprint footprintOf(Service service) {
    return footprints.getOrDefault(service.id(), Footprint.getDefaultInstance());
  }
}
