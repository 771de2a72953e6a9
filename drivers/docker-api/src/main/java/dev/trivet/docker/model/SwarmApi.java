package dev.trivet.docker.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The requests that need a swarm manager. They follow the rules of {@link DockerApi}. */
public final class SwarmApi {
  private static final int UPDATE_ATTEMPTS = 10;
  private static final Duration LOG_TIMEOUT = Duration.ofSeconds(15);

  private final DockerApi manager;

  public SwarmApi(Daemon manager) {
    this(new DockerApi(manager));
  }

  SwarmApi(DockerApi manager) {
    this.manager = manager;
  }

  public SwarmSettings settings() {
    return SwarmSettings.parse(manager.get("/swarm"));
  }

  /** Managers first, then by host name. */
  public List<SwarmNode> nodes() {
    return manager.list("/nodes", DockerApi.ALL, SwarmNode::parse).stream()
        .sorted(
            Comparator.comparing((SwarmNode node) -> !node.isManager())
                .thenComparing(SwarmNode::hostname))
        .toList();
  }

  public SwarmNode node(String id) {
    return SwarmNode.parse(manager.get("/nodes/" + id));
  }

  public List<Service> services() {
    return services(DockerApi.ALL);
  }

  public List<Service> services(String query) {
    return manager.list("/services", query, Service::parse);
  }

  /** Holds only one at a time. */
  public void forEachService(Consumer<Service> visitor) {
    manager.forEach("/services", DockerApi.ALL, item -> visitor.accept(Service.parse(item)));
  }

  public Service service(String name) {
    return Service.parse(manager.get("/services/" + name));
  }

  public @Nullable Service findService(String name) {
    return manager.find("/services/" + name, Service::parse);
  }

  public Service create(Json spec) {
    return service(Document.of("new service", manager.post("/services/create", spec)).text("ID"));
  }

  /** Changes a service, unless the change leaves it as it is. */
  public void update(String name, Consumer<ServiceEditor> change) {
    modify("service", "/services/" + name, spec -> change.accept(new ServiceEditor(spec)));
  }

  public void updateNode(String id, Consumer<Json> changeSpec) {
    modify("node", "/nodes/" + id, changeSpec);
  }

  public void updateSwarm(Consumer<Json> changeSpec) {
    modify("swarm", "/swarm", changeSpec);
  }

  /** Reads, changes and writes a spec, and starts again if the swarm changed it meanwhile. */
  private void modify(String kind, String path, Consumer<Json> change) {
    for (int attempt = 1; ; attempt++) {
      Document object = Document.of(kind, manager.get(path));
      long version = object.number("Version", "Index");
      Document before = object.object("Spec");
      Json spec = before.copy();
      change.accept(spec);
      if (Document.of(kind, spec).equals(before)) {
        return;
      }
      try {
        var _ = manager.post(path + "/update?version=" + version, spec);
        return;
      } catch (TrivetException e) {
        if (attempt == UPDATE_ATTEMPTS
            || !String.valueOf(e.getMessage()).contains("out of sequence")) {
          throw e;
        }
      }
    }
  }

  /** Newest first. */
  public List<Task> tasks(Service service) {
    return tasks(Daemon.filter("service", service.id()));
  }

  /** Newest first. */
  public List<Task> tasks(String query) {
    return manager.list("/tasks", query, Task::parse).stream()
        .sorted(Comparator.comparing(Task::createdAt).reversed())
        .toList();
  }

  /**
   * The last lines of a task's output, from swarm's log broker, which can lose a healthy server.
   */
  public List<String> log(Task task, int lines) {
    String path = "/tasks/%s/logs?stdout=1&stderr=1&tail=%d".formatted(task.id(), lines);
    return manager.getWithin(LOG_TIMEOUT, path).output().lines().toList();
  }

  /** By its id or name. Unlike a network of one server, it need not be in use on the manager. */
  public DockerNetwork network(String name) {
    return DockerNetwork.parse(manager.get("/networks/" + name + "?scope=swarm"));
  }

  public List<DockerNetwork> networks() {
    return manager.networks(Daemon.filter("scope", "swarm"));
  }

  public SwarmConfig config(String id) {
    return SwarmConfig.parse(manager.get("/configs/" + id));
  }

  public List<SwarmConfig> configs(String query) {
    return manager.list("/configs", query, SwarmConfig::parse);
  }

  /** The ids of all configs, by name, in a map that the caller may change. */
  public Map<String, String> configIds() {
    return ids("config", "/configs");
  }

  /** The ids of all secrets, by name, in a map that the caller may change. */
  public Map<String, String> secrets() {
    return ids("secret", "/secrets");
  }

  /** The names of the secrets whose content differs from service to service. */
  public List<String> templatedSecrets() {
    return manager.list("/secrets", DockerApi.ALL, item -> Document.of("secret", item)).stream()
        .filter(secret -> !secret.textOrEmpty("Spec", "Templating", "Name").isEmpty())
        .map(secret -> secret.text("Spec", "Name"))
        .toList();
  }

  private Map<String, String> ids(String kind, String path) {
    Map<String, String> ids = new TreeMap<>();
    manager.forEach(
        path,
        DockerApi.ALL,
        item -> {
          Document object = Document.of(kind, item);
          ids.put(object.text("Spec", "Name"), object.text("ID"));
        });
    return ids;
  }

  public void createSecret(String name, String content) {
    createSecret(name, content.getBytes(UTF_8));
  }

  public void createSecret(String name, byte[] content) {
    String data = Base64.getEncoder().encodeToString(content);
    var _ = manager.post("/secrets/create", Json.object().put("Name", name).put("Data", data));
  }

  /** Removes a secret, unless a service uses it. */
  public void removeSecretIfUnused(String name) {
    manager.tryDelete("/secrets/" + name);
  }
}
