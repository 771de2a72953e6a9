package dev.trivet.swarm;

import dev.trivet.errors.ErrorCode;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.Service;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The swarm services that work with a backup repository, and their secrets. A default installation
 * has none.
 */
public final class RepositoryServices {
  private static final String LABEL = "dev.trivet.repository-service";
  private static final String ENDPOINTS = "TRIVET_ENDPOINTS";
  private static final long MEMORY_BYTES = 512L << 20;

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

  private final Session session;

  RepositoryServices(Session session) {
    this.session = session;
  }

  /**
   * Creates the service or replaces its command. Its placement and limits stay.
   *
   * @param files by the name of an option, the content of the file that it names
   */
  void deploy(Kind kind, Deployment deployment, List<String> command, Map<String, String> files) {
    if (named(kind).findAny().isPresent() && !exists(kind)) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the swarm has a service "
              + kind.serviceName
              + " that this command did not create; remove or rename it");
    }
    Map<String, String> secrets = store(kind, files);
    if (deployment.hasTls()) {
      secrets.put("cacert", deployment.anyNode().secret(Deployment.CA_FILE));
    }
    Map<String, String> ids = session.swarm().secrets();
    List<String> arguments = new ArrayList<>(command);
    List<Json> mounts = new ArrayList<>();
    secrets.forEach(
        (option, name) -> {
          arguments.add("--" + option + "=/run/secrets/" + option);
          mounts.add(
              Json.object()
                  .put("SecretID", ids.getOrDefault(name, ""))
                  .put("SecretName", name)
                  .put("File", Map.of("Name", option, "UID", "0", "GID", "0", "Mode", 0400)));
        });
    Consumer<Service> configure =
        service -> {
          service.container().put("Args", arguments).put("Secrets", mounts);
          service.setImage(deployment.anyNode().imageName(), deployment.anyNode().image());
          service.setVariable(
              ENDPOINTS,
              Deployment.endpointsOf(Deployment.NUMBERS.stream().map(deployment::host).toList()));
        };
    session
        .progress()
        .change(
            "deploy the service " + kind.serviceName,
            () -> {
              if (exists(kind)) {
                session.swarm().update(kind.serviceName, configure);
              } else {
                Service service = template(kind);
                configure.accept(service);
                var _ = session.swarm().create(service.json().at("Spec"));
              }
            });
    removeSecrets(kind, secrets.values());
  }

  /** A secret cannot change, so each deployment has new ones. Returns their names by option. */
  private Map<String, String> store(Kind kind, Map<String, String> files) {
    String version = Secrets.randomText().substring(0, 12);
    Map<String, String> names = new TreeMap<>();
    files.forEach(
        (option, content) -> {
          String name = kind.serviceName + "." + option + "." + version;
          session
              .progress()
              .change(
                  "create the secret " + name, () -> session.swarm().createSecret(name, content));
          names.put(option, name);
        });
    return names;
  }

  private static Service template(Kind kind) {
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
        .put("Resources", Map.of("Limits", Map.of("MemoryBytes", MEMORY_BYTES)))
        .put(
            "RestartPolicy",
            Map.of("Condition", kind.restart, "Delay", Duration.ofMinutes(1).toNanos()))
        .put(
            "LogDriver",
            Map.of("Name", "json-file", "Options", Map.of("max-size", "10m", "max-file", "3")));
    return new Service(Json.object().put("Spec", spec));
  }

  /** Changes those that exist. */
  void update(Consumer<Service> change) {
    for (Kind kind : Kind.values()) {
      if (exists(kind)) {
        session
            .progress()
            .change(
                "update the service " + kind.serviceName,
                () -> session.swarm().update(kind.serviceName, change));
      }
    }
  }

  void useHosts(List<String> hosts) {
    update(service -> service.setVariable(ENDPOINTS, Deployment.endpointsOf(hosts)));
  }

  void remove(Kind kind, boolean withSecrets) {
    if (exists(kind)) {
      session
          .progress()
          .change(
              "remove the service " + kind.serviceName,
              () -> session.manager().delete("/services/" + kind.serviceName));
    }
    if (withSecrets) {
      removeSecrets(kind, List.of());
    }
  }

  private void removeSecrets(Kind kind, Collection<String> kept) {
    for (String name : session.swarm().secrets().keySet()) {
      if (name.matches(kind.serviceName + "\\.[a-z-]+\\.[0-9a-f]{12}") && !kept.contains(name)) {
        session
            .progress()
            .change("delete the secret " + name, () -> session.swarm().removeSecretIfUnused(name));
      }
    }
  }

  private boolean exists(Kind kind) {
    return named(kind).anyMatch(service -> service.json().has("Spec", "Labels", LABEL));
  }

  private Stream<Service> named(Kind kind) {
    return session.swarm().services().stream()
        .filter(service -> service.name().equals(kind.serviceName));
  }
}
