package dev.trivet.swarm.docker;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The calls that need a swarm manager.
 *
 * @deprecated Trivet uses the class of the same name in {@code internal.api}, which checks the
 *     responses.
 */
@Deprecated
public final class SwarmApi {
  private static final int UPDATE_ATTEMPTS = 10;
  private static final Duration LOG_TIMEOUT = Duration.ofSeconds(15);

  private final Daemon manager;

  public SwarmApi(Daemon manager) {
    this.manager = manager;
  }

  /** Managers first, then by host name. */
  public List<SwarmNode> nodes() {
    return manager.get("/nodes").list().stream()
        .map(SwarmNode::new)
        .sorted(
            Comparator.comparing((SwarmNode node) -> !node.isManager())
                .thenComparing(SwarmNode::hostname))
        .toList();
  }

  public List<Service> services() {
    return manager.get("/services").list().stream().map(Service::new).toList();
  }

  public Service service(String name) {
    return new Service(manager.get("/services/" + name));
  }

  public Service create(Json spec) {
    return service(manager.post("/services/create", spec).text("ID"));
  }

  /** Changes a service, unless the change leaves it as it is. */
  public void update(String name, Consumer<Service> change) {
    modify("/services/" + name, object -> change.accept(new Service(object)));
  }

  public void updateNode(String id, Consumer<Json> changeSpec) {
    modify("/nodes/" + id, object -> changeSpec.accept(object.at("Spec")));
  }

  public void updateSwarm(Consumer<Json> changeSpec) {
    modify("/swarm", object -> changeSpec.accept(object.at("Spec")));
  }

  /** Reads, changes and writes an object, and starts again if the swarm changed it meanwhile. */
  private void modify(String path, Consumer<Json> change) {
    for (int attempt = 1; ; attempt++) {
      Json object = manager.get(path);
      Json before = object.copy();
      change.accept(object);
      if (object.equals(before)) {
        return;
      }
      try {
        manager.post(
            path + "/update?version=" + object.number("Version", "Index"), object.at("Spec"));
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
    return manager.get("/tasks?" + Daemon.filter("service", service.id())).list().stream()
        .sorted(
            Comparator.comparing((Json task) -> Instant.parse(task.text("CreatedAt"))).reversed())
        .map(Task::new)
        .toList();
  }

  /**
   * The last lines of a task's output, from swarm's log broker, which can lose a healthy server.
   */
  public List<String> log(Task task, int lines) {
    String path = "/tasks/%s/logs?stdout=1&stderr=1&tail=%d".formatted(task.id(), lines);
    return manager.requireWithin(LOG_TIMEOUT, path).output().lines().toList();
  }

  /** The ids of all secrets, by name. */
  public Map<String, String> secrets() {
    Map<String, String> ids = new TreeMap<>();
    manager
        .get("/secrets")
        .list()
        .forEach(secret -> ids.put(secret.text("Spec", "Name"), secret.text("ID")));
    return ids;
  }

  public void createSecret(String name, String content) {
    String data = Base64.getEncoder().encodeToString(content.getBytes(UTF_8));
    manager.post("/secrets/create", Json.object().put("Name", name).put("Data", data));
  }

  /** Removes a secret, unless a service uses it. */
  public void removeSecretIfUnused(String name) {
    var _ = manager.send("DELETE", "/secrets/" + name, null);
  }
}
