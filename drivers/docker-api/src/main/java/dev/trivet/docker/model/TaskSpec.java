package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.util.List;

/**
 * The settings of a task, or the template for those of a service.
 *
 * @param container {@link ContainerSpec#NONE} for a plugin or a network attachment
 * @param maxReplicasPerNode zero for no limit
 * @param restartCondition any, on-failure or none
 * @param maxRestartAttempts zero for no limit
 * @param memoryLimitBytes zero for no limit
 * @param forceUpdate counts the uses of {@code docker service update --force}
 */
public record TaskSpec(
    ContainerSpec container,
    List<String> constraints,
    long maxReplicasPerNode,
    String restartCondition,
    long maxRestartAttempts,
    long memoryLimitBytes,
    Needs needs,
    long forceUpdate,
    Document document) {
  private static final String ANY = "any";

  static TaskSpec parse(Document spec) {
    String condition = spec.textOrEmpty("RestartPolicy", "Condition");
    return new TaskSpec(
        spec.has("ContainerSpec")
            ? ContainerSpec.parse(spec.object("ContainerSpec"))
            : ContainerSpec.NONE,
        spec.texts("Placement", "Constraints"),
        spec.numberOrZero("Placement", "MaxReplicas"),
        condition.isEmpty() ? ANY : condition,
        spec.numberOrZero("RestartPolicy", "MaxAttempts"),
        spec.numberOrZero("Resources", "Limits", "MemoryBytes"),
        Needs.parse(spec),
        spec.numberOrZero("ForceUpdate"),
        spec);
  }

  /**
   * Whether both have the same settings. Constraints do not count, because swarm keeps a task whose
   * server meets the new ones.
   */
  public boolean hasSettingsOf(TaskSpec other) {
    return withoutConstraints().equals(other.withoutConstraints());
  }

  private Document withoutConstraints() {
    Json settings = document.copy();
    settings.child("Placement").remove("Constraints");
    // Docker shows this only in a service.
    settings.remove("Runtime");
    return Document.of("task spec", settings);
  }

  /** Whether swarm replaces a task that has failed, at least once. */
  public boolean restartsAfterFailure() {
    return !restartCondition.equals("none");
  }

  public boolean hasContainer() {
    return !container.equals(ContainerSpec.NONE);
  }

  /** Whether swarm also replaces a task that has exited with 0. */
  public boolean restartsAfterSuccess() {
    return restartCondition.equals(ANY);
  }
}
