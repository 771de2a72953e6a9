package dev.trivet.installer.restore;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerNetwork;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmConfig;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.moves.Replacement;
import dev.trivet.docker.swarm.RollbackTarget;
import dev.trivet.docker.swarm.SwarmSurvey;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.drill.Pin;
import dev.trivet.proto.definitions.DockerObject;
import dev.trivet.proto.definitions.SavedService;
import dev.trivet.proto.definitions.SavedSwarm;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Reads a swarm's services with their networks and configs, in a form that has no ids of that
 * swarm. Jobs are left out, because creating one runs it.
 */
public final class SwarmDefinitions {
  /** Backups leave out a service that has this label, as those of a copy do. */
  public static final String NO_BACKUP_LABEL = "dev.trivet.no-backup";

  private static final int MAX_BYTES = 4 << 20;

  private final SwarmApi swarm;
  private final SavedSwarm.Builder saved = SavedSwarm.newBuilder();
  private final Map<String, String> networkNames = new HashMap<>();
  private final Map<String, String> configIds = new TreeMap<>();

  private SwarmDefinitions(Daemon manager) {
    this.swarm = new SwarmApi(manager);
  }

  /** Whether the daemon is a manager of the swarm that runs the node at one of these endpoints. */
  public static boolean manages(Daemon daemon, List<String> endpoints) {
    if (!new DockerApi(daemon).info().swarm().isManager()) {
      return false;
    }
    Deployment deployment = Deployment.read(new SwarmApi(daemon));
    return !deployment.nodes().isEmpty()
        && Stream.concat(deployment.hosts().stream(), Stream.of("127.0.0.1", "localhost"))
            .anyMatch(host -> endpoints.contains(Deployment.endpointsOf(List.of(host))));
  }

  /**
   * Asks a manager.
   *
   * @param warn learns of each config that does not fit
   */
  public static SavedSwarm read(Daemon manager, Consumer<String> warn) {
    return read(
        manager,
        service -> !service.spec().hasLabel(NO_BACKUP_LABEL),
        name -> warn.accept("the backup lacks the config " + name + ": 4 MiB are full"));
  }

  /** The services of one stack; none if there is no such stack. */
  public static SavedSwarm ofStack(Daemon manager, String stack) {
    return read(
        manager,
        service -> !stack.isEmpty() && service.spec().label(Selection.STACK_LABEL).equals(stack),
        _ -> {
          throw ErrorCode.CHECK_FAILED.exception(
              "the services and configs of " + stack + " exceed 4 MiB");
        });
  }

  /** Like {@link #ofStack}, but throws INVALID_ARGUMENT if there is none. */
  public static SavedSwarm requireStack(Daemon manager, String stack) {
    SavedSwarm saved = ofStack(manager, stack);
    if (saved.getServicesCount() == 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "there is no stack '" + stack + "'; see 'docker stack ls'");
    }
    return saved;
  }

  /** Without the services of other stacks. Their networks, configs and secrets remain. */
  static SavedSwarm only(SavedSwarm saved, String stack) {
    return saved.toBuilder()
        .clearServices()
        .addAllServices(
            saved.getServicesList().stream().filter(each -> each.getStack().equals(stack)).toList())
        .build();
  }

  public static List<ServiceSpec> specsOf(SavedSwarm saved) {
    return saved.getServicesList().stream()
        .map(each -> ServiceSpec.parse(Json.parse(each.getService().getSpec())))
        .toList();
  }

  /** The Trivet volumes that the services mount, sorted. A template needs the known ones. */
  public static List<String> volumesOf(SavedSwarm saved, Set<String> known) {
    return specsOf(saved).stream()
        .flatMap(spec -> Selection.volumesOf(spec, known).stream())
        .distinct()
        .sorted()
        .toList();
  }

  private static SavedSwarm read(
      Daemon manager, Predicate<Service> isWanted, Consumer<String> lacksConfig) {
    SwarmDefinitions definitions = new SwarmDefinitions(manager);
    definitions.swarm.services().stream()
        .filter(service ->
            !service.spec().isJob() && !SwarmSurvey.isOwn(service) && isWanted.test(service))
        .sorted(Comparator.comparing(Service::name))
        .forEach(definitions::addService);
    definitions.addConfigs(lacksConfig);
    return definitions.saved.build();
  }

  /** The secrets that these services need. */
  public static NavigableSet<String> secretsOf(List<SavedService> services) {
    NavigableSet<String> names = new TreeSet<>();
    services.forEach(service -> names.addAll(service.getSecretsList()));
    return names;
  }

  private void addService(Service service) {
    ServiceEditor spec = service.spec().edit();
    ServiceSuspension.undo(spec);
    Pin.removeFrom(spec);
    spec.removeLabel(RollbackTarget.LABEL);
    spec.replaceNetworks(id -> networkNames.computeIfAbsent(id, this::addNetwork));
    spec.removeFileIds();
    SavedService.Builder entry =
        saved
            .addServicesBuilder()
            .setStack(service.spec().label(Selection.STACK_LABEL))
            .setService(objectOf(service.name(), spec.json()));
    List<Task> tasks = service.container().usesSlot() ? swarm.tasks(service) : List.of();
    if (Replacement.isRenumberedByScaling(service, tasks)) {
      entry.addAllSlots(
          tasks.stream().filter(Task::isWanted).map(Task::slot).distinct().sorted().toList());
    }
    service.container().secrets().forEach(secret -> entry.addSecrets(secret.name()));
    service.container().configs().forEach(config -> configIds.put(config.name(), config.id()));
  }

  /** Returns its name. Every swarm has the predefined ones, such as "host". */
  private String addNetwork(String id) {
    DockerNetwork.Spec found = swarm.network(id).spec();
    if (!found.labels().containsKey("com.docker.swarm.predefined")) {
      Json network = found.document().copy();
      Json spec = Json.object().put("Scope", "swarm").put("CheckDuplicate", true);
      Stream.of("Name", "Driver", "Options", "Labels", "IPAM")
          .forEach(field -> spec.put(field, network.at(field)));
      Stream.of("Attachable", "Internal", "EnableIPv6")
          .forEach(field -> spec.put(field, network.flag(field)));
      spec.child("Options").remove("com.docker.network.driver.overlay.vxlanid_list");
      if (!found.configFrom().isEmpty()) {
        spec.put("ConfigFrom", network.at("ConfigFrom")).remove("IPAM");
      }
      saved.addNetworks(objectOf(found.name(), spec));
    }
    return found.name();
  }

  private void addConfigs(Consumer<String> lacksConfig) {
    int bytes = saved.build().getSerializedSize();
    if (bytes > MAX_BYTES) {
      throw ErrorCode.CHECK_FAILED.exception("the services' definitions exceed 4 MiB");
    }
    for (String id : configIds.values()) {
      SwarmConfig found = swarm.config(id);
      DockerObject config = objectOf(found.name(), found.spec().copy());
      if (bytes + config.getSerializedSize() > MAX_BYTES) {
        lacksConfig.accept(config.getName());
      } else {
        bytes += config.getSerializedSize();
        saved.addConfigs(config);
      }
    }
  }

  public static DockerObject objectOf(String name, Json spec) {
    return DockerObject.newBuilder().setName(name).setSpec(spec.toString()).build();
  }
}
