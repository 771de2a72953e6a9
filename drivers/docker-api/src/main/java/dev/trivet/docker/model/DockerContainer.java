package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * A container, as Docker inspects it.
 *
 * @param name without the leading slash
 * @param imageName as it was given when the container was created
 * @param program the first word of its command
 * @param environment as NAME=VALUE, with the variables of the image
 * @param restartPolicy such as always; empty or "no" for none
 * @param stopTimeoutSeconds zero if none is set
 * @param requestedMounts those of {@code --mount} or of a service, and not those of {@code -v}
 */
public record DockerContainer(
    String id,
    String name,
    String imageId,
    String imageName,
    String program,
    List<String> environment,
    Map<String, String> labels,
    State state,
    String restartPolicy,
    long stopTimeoutSeconds,
    List<MountPoint> mounts,
    List<MountSpec> requestedMounts) {
  /**
   * What a container is doing.
   *
   * @param status such as created, running or exited
   * @param isRunning also while it is paused or restarts
   * @param exitCode of its last run; zero if none has ended
   * @param startedAt the year 1 if it has never started
   * @param isUnhealthy whether it has a health check, and keeps failing that or crashing
   */
  public record State(
      String status,
      boolean isRunning,
      boolean isRestarting,
      long exitCode,
      Instant startedAt,
      boolean isUnhealthy) {
    static State parse(Document state) {
      return new State(
          state.text("Status"),
          state.flag("Running"),
          state.flag("Restarting"),
          state.number("ExitCode"),
          state.time("StartedAt"),
          state.flag("Running") && state.textOrEmpty("Health", "Status").equals("unhealthy"));
    }

    /** Whether it runs, and is not between a crash and its restart. */
    public boolean isSteady() {
      return isRunning && !isRestarting;
    }

    public boolean hasSucceeded() {
      return status.equals("exited") && exitCode == 0;
    }
  }

  public static DockerContainer parse(Json json) {
    Document container = Document.of("container", json);
    return new DockerContainer(
        container.text("Id"),
        container.text("Name").replaceFirst("^/", ""),
        container.text("Image"),
        container.text("Config", "Image"),
        container.text("Path"),
        container.texts("Config", "Env"),
        container.textMap("Config", "Labels"),
        State.parse(container.object("State")),
        container.textOrEmpty("HostConfig", "RestartPolicy", "Name"),
        container.numberOrZero("Config", "StopTimeout"),
        container.list(MountPoint::parse, "Mounts"),
        container.list(MountSpec::parse, "HostConfig", "Mounts"));
  }

  public boolean isTask() {
    return labels.containsKey(ContainerSummary.TASK_LABEL);
  }

  /** Empty if the label is not set. */
  public String label(String name) {
    return labels.getOrDefault(name, "");
  }
}
