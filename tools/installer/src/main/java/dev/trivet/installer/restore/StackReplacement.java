package dev.trivet.installer.restore;

import static java.util.Objects.requireNonNull;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ContainerSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.proto.definitions.DockerObject;
import dev.trivet.proto.definitions.SavedSwarm;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Gives a stopped stack the services of a saved state, and leaves them stopped. It can be repeated.
 */
final class StackReplacement {
  private final Daemon manager;
  private final SwarmApi swarm;
  private final Steps progress;
  private final String stack;
  private final SavedSwarm saved;
  private final Redeployment redeployment;

  StackReplacement(Daemon manager, Steps progress, String stack, SavedSwarm saved) {
    this.manager = manager;
    this.swarm = new SwarmApi(manager);
    this.progress = progress;
    this.stack = stack;
    this.saved = saved;
    this.redeployment = new Redeployment(manager, progress, saved);
  }

  StackChanges changes() {
    return StackChanges.between(SwarmDefinitions.ofStack(manager, stack), saved);
  }

  /** Throws CHECK_FAILED if the saved services cannot be put back. */
  void check(StackChanges changes) {
    try {
      redeployment.check(changes.toPut(), Set.of());
    } catch (TrivetException e) {
      throw e.code()
          .exception(e.getMessage() + "\nor keep the present services with --data-only", e);
    }
    for (ServiceSpec spec : changes.toPut()) {
      if (!changes.present().containsKey(spec.name())
          && swarm.services().stream().anyMatch(each -> each.name().equals(spec.name()))) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the service %s is not part of %s any more; remove it, or use --data-only"
                .formatted(spec.name(), stack));
      }
    }
  }

  /**
   * The configs that were created again with other content. Other services may use them, so they
   * stay.
   */
  List<String> changedConfigs() {
    Map<String, String> ids = swarm.configIds();
    Set<String> used =
        SwarmDefinitions.specsOf(saved).stream()
            .flatMap(spec -> spec.container().configs().stream())
            .map(ContainerSpec.FileReference::name)
            .filter(ids::containsKey)
            .collect(Collectors.toSet());
    return saved.getConfigsList().stream()
        .filter(config -> used.contains(config.getName()))
        .filter(config ->
            !swarm
                .config(requireNonNull(ids.get(config.getName())))
                .data()
                .equals(Json.parse(config.getSpec()).text("Data")))
        .map(DockerObject::getName)
        .toList();
  }

  /** What can be done while the stack runs. */
  void prepare() {
    redeployment.createDependencies(changes().toPut());
  }

  /**
   * Services are removed last, so that there is always one with the checkpoint.
   *
   * @param completed the services that have run to their end, and must not run again
   */
  void run(Json checkpoint, List<String> completed) {
    StackChanges changes = changes();
    List<Service> changing =
        Selection.ofStack(swarm.services(), stack).stream()
            .filter(service -> changes.differs(service.name()))
            .toList();
    // A port may go from one service to another.
    for (Service service : changing) {
      if (!service.spec().ports().isEmpty()) {
        swarm.update(service.id(), current -> current.json().child("EndpointSpec").remove("Ports"));
      }
    }
    for (ServiceSpec spec : changes.toPut()) {
      Optional<Service> present =
          changing.stream().filter(each -> each.name().equals(spec.name())).findFirst();
      progress.change(
          "put back the service " + spec.name(),
          () -> put(spec, present.orElse(null), checkpoint, completed.contains(spec.name())));
    }
    for (Service service : changing) {
      if (changes.toRemove().contains(service.name())) {
        progress.change(
            "remove the service " + service.name(),
            () -> manager.delete("/services/" + service.id()));
      }
    }
  }

  private void put(
      ServiceSpec spec, @Nullable Service present, Json checkpoint, boolean hasCompleted) {
    if (present != null && present.spec().mode() == spec.mode()) {
      ServiceEditor request = redeployment.requestToUpdate(spec);
      if (hasCompleted && !spec.isGlobal()) {
        request.setReplicas(0);
        progress.say(
            "%1$s is a job; to run it again, use 'docker service scale -d %1$s=%2$d'"
                .formatted(spec.name(), spec.replicas()));
      }
      ServiceSuspension.replace(swarm, present, request.json(), checkpoint);
      return;
    }
    if (present != null) {
      // Swarm cannot change the mode of a service.
      manager.delete("/services/" + present.id());
    }
    ServiceSuspension.createStopped(swarm, redeployment.requestToCreate(spec), checkpoint);
  }
}
