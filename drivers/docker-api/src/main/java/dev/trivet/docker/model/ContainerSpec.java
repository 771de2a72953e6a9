package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a task's container. Two are equal only if all their JSON is.
 *
 * @param environment as NAME=VALUE
 * @param healthCheck such as [CMD, true] or [NONE]; empty for that of the image
 * @param stopGracePeriod null for Docker's default
 */
public record ContainerSpec(
    String image,
    List<String> arguments,
    List<String> environment,
    Map<String, String> labels,
    List<MountSpec> mounts,
    List<FileReference> secrets,
    List<FileReference> configs,
    List<String> healthCheck,
    @Nullable Duration stopGracePeriod,
    Document document) {
  /** Of a task that runs no container. */
  public static final ContainerSpec NONE =
      new ContainerSpec(
          "",
          List.of(),
          List.of(),
          Map.of(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          null,
          Document.of("container spec", Json.of(null)));

  /**
   * A secret or a config that the container uses.
   *
   * @param id empty in a spec that was saved for another swarm
   * @param file its name in the container; empty for a config that only the runtime reads
   */
  public record FileReference(String name, String id, String file) {
    static FileReference parse(String kind, Document reference) {
      return new FileReference(
          reference.text(kind + "Name"),
          reference.textOrEmpty(kind + "ID"),
          reference.textOrEmpty("File", "Name"));
    }
  }

  static ContainerSpec parse(Document spec) {
    return new ContainerSpec(
        spec.text("Image"),
        spec.texts("Args"),
        spec.texts("Env"),
        spec.textMap("Labels"),
        spec.list(MountSpec::parse, "Mounts"),
        spec.list(secret -> FileReference.parse("Secret", secret), "Secrets"),
        spec.list(config -> FileReference.parse("Config", config), "Configs"),
        spec.texts("Healthcheck", "Test"),
        spec.has("StopGracePeriod") ? Duration.ofNanos(spec.number("StopGracePeriod")) : null,
        spec);
  }

  /**
   * The image, as Docker lists a tag or an id. It is empty if it has a digest, which swarm adds to
   * the name of an image that it has found in a registry.
   */
  public String localImage() {
    if (image.contains("@")) {
      return "";
    }
    String name = image.replaceFirst("^(index\\.)?docker\\.io/", "").replaceFirst("^library/", "");
    if (name.matches("[0-9a-f]{64}")) {
      return "sha256:" + name;
    }
    return name.lastIndexOf(':') > name.lastIndexOf('/') ? name : name + ":latest";
  }

  /** Whether a template gives each replica other settings, such as a volume of its own. */
  public boolean usesSlot() {
    return document.copy().toString().contains(".Task.Slot");
  }

  /** Empty if the variable is not set. */
  public String variable(String name) {
    return environment.stream()
        .filter(entry -> entry.startsWith(name + "="))
        .map(entry -> entry.substring(name.length() + 1))
        .findFirst()
        .orElse("");
  }

  /** The name of the secret that is mounted as this file; empty if there is none. */
  public String secret(String file) {
    return secrets.stream()
        .filter(secret -> secret.file().equals(file))
        .map(FileReference::name)
        .findFirst()
        .orElse("");
  }
}
