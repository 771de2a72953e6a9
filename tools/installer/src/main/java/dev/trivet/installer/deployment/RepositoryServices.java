package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.TaskSpec;
import dev.trivet.errors.ErrorCode;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The swarm services that work with a backup repository, and their secrets. A default installation
 * has none.
 */
public final class RepositoryServices {
  private static final String SOCKET = "/var/run/docker.sock";

  /** A command with this argument runs on a manager, and gets its Docker socket. */
  public static final String READS_STACKS = "--stacks-from=unix://" + SOCKET;

  private static final String ON_MANAGER = "node.role==manager";
  private static final String LABEL = "dev.trivet.repository-service";
  private static final String ENDPOINTS = "TRIVET_ENDPOINTS";

  /**
   * Unlike a forced update, a new value tells the new task from the old ones. Commands ignore it.
   */
  private static final String RESTART = "TRIVET_STACK_RESTART";

  private static final long BACKUP_MEMORY_BYTES = 256L << 20;
  private static final long STANDBY_MEMORY_BYTES = 512L << 20;

  /** What a service does. */
  public enum Kind {
    BACKUP("trivet-backups", "any"),
    /** Exits with 0 after a promotion. */
    STANDBY("trivet-standby", "on-failure");

    private final String serviceName;
    private final String restart;

    Kind(String serviceName, String restart) {
      this.serviceName = serviceName;
      this.restart = restart;
    }

    /** Also the name of its user, and the start of its secrets' names. */
    public String serviceName() {
      return serviceName;
    }
  }

  /**
   * The cluster that a service connects to.
   *
   * @param node has the image to run
   * @param caSecret the name of the secret with the CA's certificate; empty without TLS
   */
  public record Target(Service node, String endpoints, String caSecret) {}

  private final Daemon manager;
  private final SwarmApi swarm;
  private final BiConsumer<String, Runnable> changes;

  /**
   * @param changes announces each change, and makes it unless this is a dry run
   */
  public RepositoryServices(Daemon manager, BiConsumer<String, Runnable> changes) {
    this.manager = manager;
    this.swarm = new SwarmApi(manager);
    this.changes = changes;
  }

  /**
   * Creates the service or replaces its command. Its placement and limits stay.
   *
   * @param files by the name of an option, the content of the file that it names
   */
  public void deploy(Kind kind, Target target, List<String> command, Map<String, String> files) {
    if (named(kind).findAny().isPresent() && !exists(kind)) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the swarm has a service "
              + kind.serviceName
              + " that this command did not create; remove or rename it");
    }
    Map<String, String> secrets = store(kind, files);
    if (!target.caSecret().isEmpty()) {
      secrets.put("cacert", target.caSecret());
    }
    Map<String, String> ids = swarm.secrets();
    List<String> arguments = new ArrayList<>(command);
    List<Json> mounts = new ArrayList<>();
    secrets.forEach((option, name) -> {
      arguments.add("--" + option + "=/run/secrets/" + option);
      mounts.add(SecretReader.reference(ids.getOrDefault(name, ""), name, option));
    });
    Consumer<ServiceEditor> configure =
        service -> {
          service.setArguments(arguments);
          service.container().put("Secrets", mounts);
          service.setImage(target.node().imageName(), target.node().image());
          service.setVariable(ENDPOINTS, target.endpoints());
          setDockerAccess(service, command.contains(READS_STACKS));
        };
    changes.accept(
        "deploy the service " + kind.serviceName,
        () -> {
          if (exists(kind)) {
            swarm.update(kind.serviceName, configure);
          } else {
            ServiceEditor service = template(kind);
            configure.accept(service);
            var _ = swarm.create(service.json());
          }
        });
    removeSecrets(kind, secrets.values());
  }

  private static void setDockerAccess(ServiceEditor service, boolean isNeeded) {
    Predicate<MountSpec> isSocket = mount -> mount.target().equals(SOCKET);
    TaskSpec task = service.spec().task();
    if (isNeeded == task.container().mounts().stream().anyMatch(isSocket)) {
      return;
    }
    List<Json> mounts = new ArrayList<>(service.mounts(isSocket.negate()));
    List<String> constraints = new ArrayList<>(task.constraints());
    constraints.remove(ON_MANAGER);
    if (isNeeded) {
      mounts.add(Json.of(Map.of("Type", "bind", "Source", SOCKET, "Target", SOCKET)));
      constraints.add(ON_MANAGER);
    }
    service.container().put("Mounts", mounts);
    service.setConstraints(constraints);
  }

  /** A secret cannot change, so each deployment has new ones. Returns their names by option. */
  private Map<String, String> store(Kind kind, Map<String, String> files) {
    String version = "%012x".formatted(new SecureRandom().nextLong(1L << 48));
    Map<String, String> names = new TreeMap<>();
    files.forEach((option, content) -> {
      String name = kind.serviceName + "." + option + "." + version;
      changes.accept("create the secret " + name, () -> swarm.createSecret(name, content));
      names.put(option, name);
    });
    return names;
  }

  private static ServiceEditor template(Kind kind) {
    long memoryBytes = kind == Kind.BACKUP ? BACKUP_MEMORY_BYTES : STANDBY_MEMORY_BYTES;
    Json spec =
        Json.object()
            .put("Name", kind.serviceName)
            .put("Labels", Map.of(LABEL, "true"))
            .put("Mode", Map.of("Replicated", Map.of("Replicas", 1)));
    spec.child("TaskTemplate")
        // Waits out an election or a busy moment.
        .put("ContainerSpec", Map.of("Env", List.of("TRIVET_TIMEOUT=60")))
        // It listens on no port, and reaches the repository as its server does.
        .put("Networks", List.of(Map.of("Target", "host")))
        .put("Resources", Map.of("Limits", Map.of("MemoryBytes", memoryBytes)))
        .put(
            "RestartPolicy",
            Map.of("Condition", kind.restart, "Delay", Duration.ofMinutes(1).toNanos()))
        .put(
            "LogDriver",
            Map.of("Name", "json-file", "Options", Map.of("max-size", "10m", "max-file", "3")));
    return new ServiceEditor(spec);
  }

  /** Changes those that exist. */
  public void update(Consumer<ServiceEditor> change) {
    for (Kind kind : Kind.values()) {
      if (exists(kind)) {
        changes.accept(
            "update the service " + kind.serviceName, () -> swarm.update(kind.serviceName, change));
      }
    }
  }

  public void restart(Kind kind) {
    changes.accept(
        "restart the service " + kind.serviceName,
        () ->
            swarm.update(
                kind.serviceName, service -> service.setVariable(RESTART, Secrets.randomText())));
  }

  public void useEndpoints(String endpoints) {
    update(service -> service.setVariable(ENDPOINTS, endpoints));
  }

  public void remove(Kind kind, boolean withSecrets) {
    if (exists(kind)) {
      changes.accept(
          "remove the service " + kind.serviceName,
          () -> manager.delete("/services/" + kind.serviceName));
    }
    if (withSecrets) {
      removeSecrets(kind, List.of());
    }
  }

  private void removeSecrets(Kind kind, Collection<String> kept) {
    for (String name : swarm.secrets().keySet()) {
      if (name.matches(kind.serviceName + "\\.[a-z-]+\\.[0-9a-f]{12}") && !kept.contains(name)) {
        changes.accept("delete the secret " + name, () -> swarm.removeSecretIfUnused(name));
      }
    }
  }

  private boolean exists(Kind kind) {
    return named(kind).anyMatch(service -> service.spec().hasLabel(LABEL));
  }

  private Stream<Service> named(Kind kind) {
    return swarm.services().stream().filter(service -> service.name().equals(kind.serviceName));
  }
}
