package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One service on its way into the stack file. */
final class Draft {
  final String name;

  /** As Compose resolved it. */
  final Json source;

  final Json target = Json.object();
  final List<Container> containers;

  /** Null if this server does not have it. */
  @Nullable DockerImage image;

  /** Whether its data keeps it on one server. */
  boolean isPinned;

  /** See {@link Jobs}. */
  boolean isJob;

  Draft(String name, Json source, List<Container> containers) {
    this.name = name;
    this.source = source;
    this.containers = containers;
  }

  /** The variables that its image sets, if that is known. */
  Map<String, String> imageVariables() {
    return image == null ? Map.of() : Settings.entries(image.environment());
  }

  /** The paths at which its image declares volumes, if that is known. */
  List<String> imageVolumes() {
    return image == null ? List.of() : image.volumes();
  }

  boolean isGlobal() {
    return source.text("deploy", "mode").equals("global");
  }

  /** Includes those that {@code --scale} has added. */
  long replicas() {
    long declared =
        source.has("deploy", "replicas")
            ? source.number("deploy", "replicas")
            : source.has("scale") ? source.number("scale") : 1;
    return Math.max(declared, containers.size());
  }

  /** Adds an item to a list of the target, unless it is there. */
  void append(Object item, String... path) {
    List<Json> items = new ArrayList<>(target.list(path));
    if (!items.contains(Json.of(item))) {
      items.add(Json.of(item));
    }
    Json parent = target;
    for (int i = 0; i < path.length - 1; i++) {
      parent = parent.child(path[i]);
    }
    parent.put(path[path.length - 1], items);
  }
}
