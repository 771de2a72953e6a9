package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * A service's spec while it is changed. Fields that this program does not know stay as they are.
 * Not thread-safe.
 *
 * @param json the body of the request that creates or updates the service, which callers may change
 *     too
 */
public record ServiceEditor(Json json) {
  /** The spec with the changes so far. */
  public ServiceSpec spec() {
    return ServiceSpec.parse(json);
  }

  /** The container's part of {@link #json}. */
  public Json container() {
    return json.at("TaskTemplate", "ContainerSpec");
  }

  /** Replaces the whole spec. */
  public void replaceWith(Json spec) {
    json.fields().keySet().forEach(json::remove);
    spec.fields().forEach(json::put);
  }

  public void setImage(String name, String reference) {
    container().put("Image", reference);
    setLabel(Service.IMAGE_LABEL, name);
  }

  public void setArguments(List<String> arguments) {
    container().put("Args", arguments);
  }

  public void setVariable(String name, String value) {
    Stream<String> others =
        container().texts("Env").stream().filter(entry -> !entry.startsWith(name + "="));
    container().put("Env", Stream.concat(others, Stream.of(name + "=" + value)).sorted().toList());
  }

  /** Replaces the secret that is mounted as this file, if there is one. */
  public void setSecret(String file, String name, String id) {
    container().list("Secrets").stream()
        .filter(secret -> secret.text("File", "Name").equals(file))
        .forEach(secret -> secret.put("SecretName", name).put("SecretID", id));
  }

  /** Sets the ids of the secrets and configs by their names. An unknown name gets an empty id. */
  public void resolveFiles(Map<String, String> secretIds, Map<String, String> configIds) {
    for (Json secret : container().list("Secrets")) {
      secret.put("SecretID", secretIds.getOrDefault(secret.text("SecretName"), ""));
    }
    for (Json config : container().list("Configs")) {
      config.put("ConfigID", configIds.getOrDefault(config.text("ConfigName"), ""));
    }
  }

  /** Leaves only the names of the secrets and configs, which another swarm can resolve. */
  public void removeFileIds() {
    container().list("Secrets").forEach(secret -> secret.remove("SecretID"));
    container().list("Configs").forEach(config -> config.remove("ConfigID"));
  }

  /** Replaces each of {@link ServiceSpec#networks}. */
  public void replaceNetworks(UnaryOperator<String> replacement) {
    Stream.concat(json.list("TaskTemplate", "Networks").stream(), json.list("Networks").stream())
        .forEach(network -> network.put("Target", replacement.apply(network.text("Target"))));
  }

  /** Old clients put the networks beside the task's template, where Docker 29 ignores them. */
  public void moveNetworksToTask() {
    if (json.list("TaskTemplate", "Networks").isEmpty() && json.has("Networks")) {
      json.child("TaskTemplate").put("Networks", json.at("Networks"));
    }
    json.remove("Networks");
  }

  /** The JSON of the mounts that meet the condition, to be changed in place. */
  public List<Json> mounts(Predicate<MountSpec> condition) {
    return container().list("Mounts").stream()
        .filter(mount -> condition.test(MountSpec.parse(Document.of("mount", mount))))
        .toList();
  }

  public void setLabel(String name, String value) {
    json.child("Labels").put(name, value);
  }

  public void removeLabel(String name) {
    if (json.has("Labels", name)) {
      json.at("Labels").remove(name);
    }
  }

  public void setReplicas(long replicas) {
    json.child("Mode", "Replicated").put("Replicas", replicas);
  }

  public void setConstraints(List<String> constraints) {
    json.child("TaskTemplate", "Placement").put("Constraints", constraints);
  }
}
