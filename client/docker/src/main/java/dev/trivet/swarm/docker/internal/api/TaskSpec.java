package dev.trivet.swarm.docker.internal.api;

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
    long forceUpdate) {
  private static final String ANY = "any";

  static TaskSpec parse(Fields spec) {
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
        spec.numberOrZero("ForceUpdate"));
  }

  public boolean hasContainer() {
    return !container.equals(ContainerSpec.NONE);
  }

  /** Whether swarm also replaces a task that has exited with 0. */
  public boolean restartsAfterSuccess() {
    return restartCondition.equals(ANY);
  }
}
