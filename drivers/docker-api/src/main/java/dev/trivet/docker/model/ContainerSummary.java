package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.util.List;
import java.util.Map;

/**
 * A container in a listing. Unlike an inspection, a listing does not wait for one that is starting.
 *
 * @param names each with a leading slash; those with a second one, such as /web/db, are of links
 * @param state such as created, running or exited
 */
public record ContainerSummary(
    String id,
    List<String> names,
    String state,
    Map<String, String> labels,
    List<MountPoint> mounts) {
  // The labels that swarm gives the container of a task.
  public static final String TASK_LABEL = "com.docker.swarm.task.id";
  public static final String SERVICE_ID_LABEL = "com.docker.swarm.service.id";
  public static final String SERVICE_NAME_LABEL = "com.docker.swarm.service.name";

  public static ContainerSummary parse(Json json) {
    Document container = Document.of("container", json);
    return new ContainerSummary(
        container.text("Id"),
        container.texts("Names"),
        container.text("State"),
        container.textMap("Labels"),
        container.list(MountPoint::parse, "Mounts"));
  }

  /** Without the slash; empty while the container is being removed. */
  public String name() {
    return names.stream()
        .filter(name -> name.lastIndexOf('/') == 0)
        .map(name -> name.substring(1))
        .findFirst()
        .orElse("");
  }

  /** Empty if the label is not set. */
  public String label(String name) {
    return labels.getOrDefault(name, "");
  }

  /** Not while it is paused or restarts. */
  public boolean isRunning() {
    return state.equals("running");
  }

  /** It has run, and Docker is not restarting it. */
  public boolean isStopped() {
    return state.equals("exited");
  }

  public boolean hasStarted() {
    return !state.equals("created");
  }
}
