package dev.trivet.plugin.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import dev.trivet.swarm.docker.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Writes the file from which the driver learns the services and containers that use each volume.
 *
 * <p>The agent shares no directory with the driver, so a shell in the driver's container writes it.
 * Copying it in would make Docker mount and unmount that container's shared directories.
 */
final class WorkloadFile {
  /** Uses only shell built-ins. The path and the content are arguments, not part of the script. */
  private static final String SCRIPT = "printf %s \"$2\" > \"$1\"";

  /** The limits of {@code DescribeSession}. */
  private static final int MAX_PER_VOLUME = 16;

  private static final int MAX_NAME_CHARS = 128;

  /** Linux limits one argument to 128 KiB. Volumes beyond this are left out. */
  private static final int MAX_BYTES = 100 << 10;

  private final DockerEngine engine;

  /** Until a container uses a volume, there is nothing to write. */
  private String written = "{}";

  WorkloadFile(DockerEngine engine) {
    this.engine = engine;
  }

  /** Writes the file if its content has changed. */
  void update() throws IOException {
    String content = describe(engine.get("/containers/json").list());
    if (!content.equals(written)) {
      write(engine, DriverContainer.paths().workloadsFile(), content);
      written = content;
    }
  }

  /** Writes a file for the driver. Linux limits the content to 128 KiB. */
  static void write(DockerEngine engine, Path file, String content) throws IOException {
    engine.exec(
        DriverContainer.NAME, List.of("/bin/sh", "-c", SCRIPT, "sh", file.toString(), content));
  }

  private static String describe(List<Json> containers) {
    Map<String, JsonArray> byVolume = new TreeMap<>();
    for (Json container :
        containers.stream().sorted(Comparator.comparing(WorkloadFile::nameOf)).toList()) {
      if (nameOf(container).isEmpty()) {
        continue;
      }
      JsonObject workload = new JsonObject();
      workload.addProperty("service", shortened(serviceOf(container)));
      workload.addProperty("container", shortened(nameOf(container)));
      for (String volume : VolumeUsers.volumesOf(container)) {
        JsonArray workloads = byVolume.computeIfAbsent(volume, _ -> new JsonArray());
        if (workloads.size() < MAX_PER_VOLUME && !workloads.contains(workload)) {
          workloads.add(workload);
        }
      }
    }
    JsonObject file = new JsonObject();
    int bytes = 0;
    for (Map.Entry<String, JsonArray> volume : byVolume.entrySet()) {
      JsonObject description = new JsonObject();
      description.add("workloads", volume.getValue());
      bytes += (volume.getKey() + description).getBytes(UTF_8).length + "\"\":,".length();
      if (bytes <= MAX_BYTES) {
        file.add(volume.getKey(), description);
      }
    }
    return file.toString();
  }

  /** A container's other names, such as /web/db, are those of links to it. */
  private static String nameOf(Json container) {
    return container.list("Names").stream()
        .map(Json::text)
        .filter(name -> name.lastIndexOf('/') == 0)
        .map(name -> name.substring(1))
        .findFirst()
        .orElse("");
  }

  private static String serviceOf(Json container) {
    String swarm = container.text("Labels", "com.docker.swarm.service.name");
    String compose = container.text("Labels", "com.docker.compose.service");
    return !swarm.isEmpty() || compose.isEmpty()
        ? swarm
        : container.text("Labels", "com.docker.compose.project") + "-" + compose;
  }

  private static String shortened(String name) {
    return name.substring(0, Math.min(name.length(), MAX_NAME_CHARS));
  }
}
