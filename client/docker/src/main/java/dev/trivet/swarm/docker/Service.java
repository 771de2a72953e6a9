package dev.trivet.swarm.docker;

import java.util.stream.Stream;

/**
 * A swarm service. The setters change only this copy; {@link SwarmApi#update} stores them.
 *
 * @deprecated Trivet uses the class of the same name in {@code internal.api}, which checks the
 *     responses.
 */
@Deprecated
public record Service(Json json) {
  /** The label in which {@code docker stack deploy} keeps the image's name as it was given. */
  public static final String IMAGE_LABEL = "com.docker.stack.image";

  public String id() {
    return json.text("ID");
  }

  public String name() {
    return json.text("Spec", "Name");
  }

  public Json container() {
    return json.at("Spec", "TaskTemplate", "ContainerSpec");
  }

  public String image() {
    return container().text("Image");
  }

  public String imageName() {
    String name = json.text("Spec", "Labels", IMAGE_LABEL);
    return name.isEmpty() ? image() : name;
  }

  public void setImage(String name, String reference) {
    container().put("Image", reference);
    json.child("Spec", "Labels").put(IMAGE_LABEL, name);
  }

  /** Empty if the variable is not set. */
  public String variable(String name) {
    return container().texts("Env").stream()
        .filter(entry -> entry.startsWith(name + "="))
        .map(entry -> entry.substring(name.length() + 1))
        .findFirst()
        .orElse("");
  }

  public void setVariable(String name, String value) {
    Stream<String> others =
        container().texts("Env").stream().filter(entry -> !entry.startsWith(name + "="));
    container().put("Env", Stream.concat(others, Stream.of(name + "=" + value)).sorted().toList());
  }

  /** The name of the secret that is mounted as this file; empty if there is none. */
  public String secret(String file) {
    return mounted(file).map(secret -> secret.text("SecretName")).findFirst().orElse("");
  }

  public void setSecret(String file, String name, String id) {
    mounted(file).forEach(secret -> secret.put("SecretName", name).put("SecretID", id));
  }

  private Stream<Json> mounted(String file) {
    return container().list("Secrets").stream()
        .filter(secret -> secret.text("File", "Name").equals(file));
  }

  /** Whether the task was made from the service's present container settings. */
  public boolean isCurrent(Task task) {
    return task.json().at("Spec", "ContainerSpec").equals(container());
  }
}
