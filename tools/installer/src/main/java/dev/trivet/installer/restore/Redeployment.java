package dev.trivet.installer.restore;

import com.google.common.net.InetAddresses;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ContainerSpec;
import dev.trivet.docker.model.DockerNetwork;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.swarm.Subnets;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.adopt.Jobs;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.proto.definitions.DockerObject;
import dev.trivet.proto.definitions.SavedService;
import dev.trivet.proto.definitions.SavedSwarm;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The steps of {@code trivet swarm redeploy}. It creates what the swarm lacks and changes nothing
 * that exists, so it can be repeated.
 */
public final class Redeployment {
  private final Daemon manager;
  private final SwarmApi swarm;
  private final Steps progress;
  private final SavedSwarm saved;

  public Redeployment(Daemon manager, Steps progress, SavedSwarm saved) {
    this.manager = manager;
    this.swarm = new SwarmApi(manager);
    this.progress = progress;
    this.saved = saved;
  }

  /** The services with this name, or of the stack with this name. */
  public static List<SavedService> named(SavedSwarm saved, String name) {
    return saved.getServicesList().stream()
        .filter(each -> each.getStack().equals(name) || each.getService().getName().equals(name))
        .toList();
  }

  /**
   * Creates services, and returns their names.
   *
   * @param names of stacks or services; empty for all
   * @param unrestored the backup's volumes that the cluster lacks
   * @param confirm gets a question, and returns only if the user agrees
   */
  public List<String> run(List<String> names, Set<String> unrestored, Consumer<String> confirm) {
    Set<String> existing = swarm.services().stream().map(Service::name).collect(Collectors.toSet());
    List<ServiceSpec> services = new ArrayList<>();
    for (SavedService each : saved.getServicesList()) {
      String name = each.getService().getName();
      if (!names.isEmpty() && !names.contains(name) && !names.contains(each.getStack())) {
        continue;
      }
      if (existing.contains(name)) {
        progress.say(name + " exists, and stays as it is");
      } else {
        services.add(ServiceSpec.parse(specOf(each.getService())));
      }
    }
    List<String> created = services.stream().map(ServiceSpec::name).toList();
    if (!services.isEmpty()) {
      check(services, unrestored);
      confirm.accept("Create " + String.join(", ", created) + "?");
      createDependencies(services);
      for (ServiceSpec service : services) {
        Json request = requestToCreate(service).json();
        progress.change("create the service " + service.name(), () -> swarm.create(request));
      }
    }
    return created;
  }

  /** Creates those of the services' networks, configs and secrets that the swarm lacks. */
  void createDependencies(List<ServiceSpec> services) {
    createNetworks(services);
    createFiles(
        "config", services, ContainerSpec::configs, swarm.configIds(), saved.getConfigsList());
    createFiles(
        "secret", services, ContainerSpec::secrets, swarm.secrets(), saved.getSecretsList());
  }

  /**
   * Throws CHECK_FAILED if the services need something that neither the swarm nor the state has.
   */
  public void check(List<ServiceSpec> services, Set<String> unrestored) {
    Set<String> secrets = new TreeSet<>(swarm.secrets().keySet());
    saved.getSecretsList().forEach(secret -> secrets.add(secret.getName()));
    Set<String> configs = new TreeSet<>(swarm.configIds().keySet());
    saved.getConfigsList().forEach(config -> configs.add(config.getName()));
    Set<String> obstacles = new TreeSet<>();
    for (ServiceSpec service : services) {
      namesOf(service.container().secrets()).stream()
          .filter(name -> !secrets.contains(name))
          .forEach(name -> obstacles.add("docker secret create " + name + " FILE"));
      namesOf(service.container().configs()).stream()
          .filter(name -> !configs.contains(name))
          .forEach(name -> obstacles.add("docker config create " + name + " FILE"));
      // The driver would create an empty one.
      Selection.volumesOf(service, unrestored).stream()
          .filter(unrestored::contains)
          .forEach(name -> obstacles.add("trivet backup restore --volume " + name));
    }
    if (!obstacles.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "nothing was changed, because the services need these first:\n  "
              + String.join("\n  ", obstacles));
    }
  }

  private static List<String> namesOf(List<ContainerSpec.FileReference> references) {
    return references.stream().map(ContainerSpec.FileReference::name).toList();
  }

  /** Those that keep their subnets come first, so that swarm gives these to no other. */
  private void createNetworks(List<ServiceSpec> services) {
    Set<String> wanted = new TreeSet<>();
    services.forEach(service -> wanted.addAll(service.networks()));
    // A service could not reach a server whose address lies in one of its networks.
    List<String> taken =
        swarm.nodes().stream()
            .flatMap((SwarmNode server) -> Stream.of(server.address(), server.statusAddress()))
            .map(address -> address.replaceAll("[\\[\\]]", ""))
            .filter(InetAddresses::isInetAddress)
            .collect(Collectors.toCollection(ArrayList::new));
    for (DockerNetwork network : swarm.networks()) {
      wanted.remove(network.name());
      taken.addAll(network.spec().subnets());
    }
    List<Json> moved = new ArrayList<>();
    for (DockerObject network : saved.getNetworksList()) {
      Json spec = specOf(network);
      if (!wanted.contains(network.getName())) {
        continue;
      }
      List<String> subnets = DockerNetwork.Spec.parse(spec).subnets();
      if (subnets.stream().anyMatch(a -> taken.stream().anyMatch(b -> Subnets.overlap(a, b)))) {
        spec.at("IPAM").remove("Config");
        moved.add(spec);
      } else {
        createNetwork(spec, "");
      }
    }
    moved.forEach(spec -> createNetwork(spec, ", with another subnet because its own is taken"));
  }

  private void createNetwork(Json spec, String remark) {
    progress.change(
        "create the network " + DockerNetwork.Spec.parse(spec).name() + remark,
        () -> manager.post("/networks/create", spec));
  }

  /** Creates those of the services' configs or secrets that the swarm lacks. */
  private void createFiles(
      String kind,
      List<ServiceSpec> services,
      Function<ContainerSpec, List<ContainerSpec.FileReference>> used,
      Map<String, String> existing,
      List<DockerObject> files) {
    Set<String> wanted = new TreeSet<>();
    services.forEach(service -> wanted.addAll(namesOf(used.apply(service.container()))));
    wanted.removeAll(existing.keySet());
    for (DockerObject file : files) {
      if (wanted.contains(file.getName())) {
        progress.change(
            "create the " + kind + " " + file.getName(),
            () -> manager.post("/" + kind + "s/create", specOf(file)));
      }
    }
  }

  /** Docker itself resolves the names of networks. */
  ServiceEditor requestToUpdate(ServiceSpec service) {
    ServiceEditor request = service.edit();
    request.resolveFiles(swarm.secrets(), swarm.configIds());
    request.moveNetworksToTask();
    return request;
  }

  ServiceEditor requestToCreate(ServiceSpec service) {
    ServiceEditor request = requestToUpdate(service);
    List<Long> slots =
        saved.getServicesList().stream()
            .filter(each -> each.getService().getName().equals(service.name()))
            .flatMap(each -> each.getSlotsList().stream())
            .toList();
    if (!slots.isEmpty()) {
      request.setReplicas(0);
      progress.say(
          "%1$s stays stopped, because its replicas had the numbers %2$s, and swarm would number them from 1; give them the volumes that they need, and run 'docker service scale -d %1$s=%3$d'"
              .formatted(service.name(), slots, service.replicas()));
    } else if (service.hasLabel(Jobs.LABEL) && !service.isGlobal() && service.replicas() > 0) {
      request.setReplicas(0);
      progress.say(
          "%1$s is a job; to run it again, use 'docker service scale -d %1$s=%2$d'"
              .formatted(service.name(), service.replicas()));
    }
    return request;
  }

  private static Json specOf(DockerObject object) {
    return Json.parse(object.getSpec());
  }
}
