package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * One attempt to run a service's container.
 *
 * @param serviceId empty for a network attachment
 * @param slot the number of its replica; zero unless its service has replicas
 * @param nodeId empty until the swarm has chosen a server
 * @param state as its server last reported it
 * @param error empty if there is none
 * @param containerId empty if the task has never started
 * @param addresses on its networks, with their prefix lengths
 */
public record Task(
    String id,
    String serviceId,
    long slot,
    String nodeId,
    Instant createdAt,
    State desiredState,
    State state,
    String error,
    String containerId,
    List<String> addresses,
    List<String> networkDrivers,
    TaskSpec spec) {
  /** The states of a task, in the order in which it can reach them. */
  public enum State {
    NEW,
    ALLOCATED,
    PENDING,
    ASSIGNED,
    ACCEPTED,
    PREPARING,
    READY,
    STARTING,
    RUNNING,
    COMPLETE,
    SHUTDOWN,
    FAILED,
    REJECTED,
    REMOVE,
    ORPHANED,
    /** One that a later Docker has added. */
    UNKNOWN;

    static State parse(String word) {
      return Stream.of(values())
          .filter(state -> state.name().equalsIgnoreCase(word))
          .findFirst()
          .orElse(UNKNOWN);
    }

    /** Docker's word. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public static Task parse(Json json) {
    Document task = Document.of("task", json);
    return new Task(
        task.text("ID"),
        task.textOrEmpty("ServiceID"),
        task.numberOrZero("Slot"),
        task.textOrEmpty("NodeID"),
        task.time("CreatedAt"),
        State.parse(task.text("DesiredState")),
        State.parse(task.text("Status", "State")),
        task.textOrEmpty("Status", "Err"),
        task.textOrEmpty("Status", "ContainerStatus", "ContainerID"),
        task.list(attachment -> attachment.texts("Addresses"), "NetworksAttachments").stream()
            .flatMap(List::stream)
            .toList(),
        task.list(
            attachment -> attachment.textOrEmpty("Network", "DriverState", "Name"),
            "NetworksAttachments"),
        TaskSpec.parse(task.object("Spec")));
  }

  public ContainerSpec container() {
    return spec.container();
  }

  public boolean isIn(State... states) {
    return List.of(states).contains(state);
  }

  /** Whether the swarm still wants it to run. A task on a lost server keeps its last state. */
  public boolean isWanted() {
    return desiredState == State.READY || desiredState == State.RUNNING;
  }

  /** With a health check, a task runs only after the first check has passed. */
  public boolean isRunning() {
    return isWanted() && state == State.RUNNING;
  }

  /** Whether it has ended by itself, or could not start. */
  public boolean hasEnded() {
    return isIn(State.COMPLETE, State.FAILED, State.REJECTED);
  }

  /** Whether it has ended, or the swarm has stopped or abandoned it. */
  public boolean hasStopped() {
    return hasEnded() || isIn(State.SHUTDOWN, State.ORPHANED, State.REMOVE);
  }

  /** The state, with Docker's error if there is one. */
  public String describe() {
    return error.isEmpty() ? state.toString() : state + " (" + error + ")";
  }
}
