package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.util.List;

/**
 * An image, as Docker inspects it.
 *
 * @param digests as NAME@DIGEST; the containerd image store also has them for local builds
 * @param architecture such as amd64; empty if the image does not say
 * @param environment as NAME=VALUE
 * @param volumes the paths at which each container gets an anonymous volume, sorted
 * @param healthCheck such as [CMD, true] or [NONE]; empty if it has none
 */
public record DockerImage(
    String id,
    List<String> digests,
    String architecture,
    List<String> environment,
    List<String> volumes,
    List<String> healthCheck) {
  /**
   * An image in a listing.
   *
   * @param tags without the placeholder that Docker 20.10 lists for an image that has none
   * @param digests likewise
   */
  public record Summary(String id, List<String> tags, List<String> digests) {
    public static Summary parse(Json json) {
      Document image = Document.of("image", json);
      return new Summary(
          image.text("Id"), named(image.texts("RepoTags")), named(image.texts("RepoDigests")));
    }

    private static List<String> named(List<String> names) {
      return names.stream().filter(name -> !name.startsWith("<none>")).toList();
    }
  }

  public static DockerImage parse(Json json) {
    Document image = Document.of("image", json);
    return new DockerImage(
        image.text("Id"),
        image.texts("RepoDigests"),
        image.textOrEmpty("Architecture"),
        image.texts("Config", "Env"),
        List.copyOf(image.textMap("Config", "Volumes").keySet()),
        image.texts("Config", "Healthcheck", "Test"));
  }

  /** Parses the response to {@code /distribution/NAME/json}, which describes a registry's image. */
  public static String parseRegistryDigest(Json json) {
    return Document.of("description of a registry's image", json).text("Descriptor", "digest");
  }
}
