package dev.trivet.docker.moves;

import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.proto.services.Footprint;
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
