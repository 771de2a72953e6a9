package dev.trivet.docker.moves;

import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Needs;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.model.TaskSpec;
import dev.trivet.docker.swarm.Constraints;
import dev.trivet.proto.services.Footprint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Says whether a server can run one more task of a service, given those that it has. It follows the
 * filters of swarm's scheduler, and also requires the image. Not thread-safe.
 *
 * <p>Source: manager/scheduler/filter.go of SwarmKit.
 */
final class Capacity {
  /**
   * What one task takes of its server.
   *
   * @param isWanted false while it stops; it then keeps its share, but is no replica any more
   * @param isExpected whether swarm has yet to put it there
   */
  private record Share(
      String serviceId, Needs needs, List<String> ports, boolean isWanted, boolean isExpected) {}

  private final SwarmView view;
  private final Map<String, List<Share>> sharesByServer = new HashMap<>();

  Capacity(SwarmView view) {
    this.view = view;
    Map<String, List<String>> ports = new HashMap<>();
    view.services().forEach(service -> ports.put(service.id(), portsOf(service.spec())));
    for (Task task : view.tasks()) {
      if (!task.hasStopped()) {
        sharesOf(task.nodeId())
            .add(
                new Share(
                    task.serviceId(),
                    task.spec().needs(),
                    ports.getOrDefault(task.serviceId(), List.of()),
                    task.isWanted(),
                    /* isExpected= */ false));
      }
    }
  }

  /** Expects a new task of the service on the server. */
  void add(Service service, SwarmNode server) {
    sharesOf(server.id())
        .add(
            new Share(
                service.id(),
                service.spec().task().needs(),
                portsOf(service.spec()),
                /* isWanted= */ true,
                /* isExpected= */ true));
  }

  /** Why the server cannot run the task's replacement, as a clause about the server. */
  Optional<String> obstacle(Service service, Task task, SwarmNode server) {
    return unfitness(service, task, server)
        .or(() -> shortage(service, server, _ -> true))
        .or(() -> lackOfImage(service, server));
  }

  /** Whether swarm may choose the server if it places this task before the expected ones. */
  boolean hadRoom(Service service, Task task, SwarmNode server) {
    return unfitness(service, task, server).isEmpty()
        && shortage(service, server, share -> !share.isExpected()).isEmpty();
  }

  private List<Share> sharesOf(String serverId) {
    return sharesByServer.computeIfAbsent(serverId, _ -> new ArrayList<>());
  }

  private static List<String> portsOf(ServiceSpec spec) {
    return spec.ports().stream()
        .filter(port -> port.isInHostMode() && port.published() != 0)
        .map(port -> port.published() + "/" + port.protocol())
        .toList();
  }

  private static Optional<String> unfitness(Service service, Task task, SwarmNode server) {
    TaskSpec spec = service.spec().task();
    Optional<String> constraint = Constraints.against(spec, server);
    if (constraint.isPresent()) {
      return Optional.of("the constraint '" + constraint.get() + "' excludes it");
    }
    List<Needs.ImagePlatform> platforms = spec.needs().platforms();
    if (!platforms.isEmpty() && platforms.stream().noneMatch(of -> of.runsOn(server.platform()))) {
      return Optional.of("the image is for another platform");
    }
    Stream<String> volumeDrivers =
        spec.container().mounts().stream()
            .filter(MountSpec::isVolume)
            .map(MountSpec::driver)
            .filter(driver -> !driver.equals("local"));
    Stream<String> logDriver =
        Stream.of(spec.needs().logDriver()).filter(driver -> !driver.equals("none"));
    return Stream.of(
            missing(server, "Volume", volumeDrivers),
            missing(server, "Network", task.networkDrivers().stream()),
            missing(server, "Log", logDriver))
        .flatMap(names -> names)
        .findFirst()
        .map(name -> "it lacks the plugin " + name);
  }

  /** Swarm filters nothing on a server that has not described itself. */
  private static Stream<String> missing(SwarmNode server, String type, Stream<String> names) {
    return names.filter(name ->
        !name.isEmpty()
            && !server.plugins().isEmpty()
            && !server.hasPlugin(type, name)
            && !server.hasPlugin(type, name + ":latest"));
  }

  private Optional<String> shortage(Service service, SwarmNode server, Predicate<Share> counts) {
    TaskSpec spec = service.spec().task();
    Needs needs = spec.needs();
    List<Share> shares = sharesOf(server.id()).stream().filter(counts).toList();
    long memory = shares.stream().mapToLong(share -> share.needs().memoryBytes()).sum();
    if (needs.memoryBytes() > 0 && needs.memoryBytes() > server.platform().memoryBytes() - memory) {
      return Optional.of("too little of its memory is unreserved");
    }
    long cpus = shares.stream().mapToLong(share -> share.needs().nanoCpus()).sum();
    if (needs.nanoCpus() > 0 && needs.nanoCpus() > server.nanoCpus() - cpus) {
      return Optional.of("too few of its CPUs are unreserved");
    }
    long replicas =
        shares.stream()
            .filter(share -> share.isWanted() && share.serviceId().equals(service.id()))
            .count();
    if (spec.maxReplicasPerNode() > 0 && replicas >= spec.maxReplicasPerNode()) {
      return Optional.of("it has as many replicas as max_replicas_per_node allows");
    }
    return portsOf(service.spec()).stream()
        .filter(port -> shares.stream().anyMatch(share -> share.ports().contains(port)))
        .findFirst()
        .map(port -> "its port " + port + " is taken");
  }

  private Optional<String> lackOfImage(Service service, SwarmNode server) {
    Footprint footprint = view.footprintOf(service);
    return footprint.getLocalImage().equals(service.container().localImage())
            && footprint.getServersWithoutImageList().contains(server.id())
        ? Optional.of("it lacks the image, which is not known to be in a registry")
        : Optional.empty();
  }
}
