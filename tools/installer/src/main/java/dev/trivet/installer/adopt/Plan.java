package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What an adoption would do.
 *
 * @param document the stack file
 * @param variables the values that the stack file only refers to
 * @param volumes the new Trivet volumes
 * @param localImages the ids of the images that no registry has, by their names in the stack file
 * @param registryImages the other images
 * @param mounts what becomes of each mount
 * @param notes what works differently afterwards
 * @param obstacles why there can be no stack file
 * @param mismatches how the server differs from the files
 */
public record Plan(
    Json document,
    Map<String, String> variables,
    List<Volume> volumes,
    Map<String, String> localImages,
    List<String> registryImages,
    List<String> mounts,
    List<String> notes,
    List<String> obstacles,
    List<String> mismatches) {
  /**
   * A new Trivet volume.
   *
   * @param source the directory to copy; null if there is none
   */
  public record Volume(
      String name,
      @Nullable Path source,
      boolean isShared,
      boolean hasSpares,
      Set<String> services) {}

  @Override
  public String toString() {
    return String.join("\n", mounts); // The variables are secret.
  }
}
