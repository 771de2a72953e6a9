package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The settings of a service.
 *
 * @param replicas zero unless the mode is {@link Mode#REPLICATED}
 * @param networks their ids, or their names in a spec that Docker has not resolved
 * @param updateStartsFirst whether an update starts a new task before it stops the old one
 * @param rollbackStartsFirst the same for a rollback
 */
public record ServiceSpec(
    String name,
    Map<String, String> labels,
    Mode mode,
    long replicas,
    TaskSpec task,
    List<String> networks,
    List<Port> ports,
    boolean updateStartsFirst,
    boolean rollbackStartsFirst,
    Document document) {
  private static final Duration DEFAULT_MONITOR = Duration.ofSeconds(5);

  /** How many tasks a service has. */
  public enum Mode {
    REPLICATED,
    GLOBAL,
    /** Replicated or global. Its tasks run to their end. */
    JOB,
    /** One that a later Docker has added. */
    OTHER;

    static Mode parse(Document mode) {
      if (mode.has("ReplicatedJob") || mode.has("GlobalJob")) {
        return JOB;
      }
      if (mode.has("Global")) {
        return GLOBAL;
      }
      return mode.has("Replicated") ? REPLICATED : OTHER;
    }
  }

  /**
   * A published port.
   *
   * @param target in the container
   * @param published on the server; zero if Docker chooses it
   * @param protocol such as tcp
   * @param isInHostMode whether only the servers of the tasks publish it
   */
  public record Port(int target, int published, String protocol, boolean isInHostMode) {
    static Port parse(Document port) {
      String protocol = port.textOrEmpty("Protocol");
      return new Port(
          (int) port.numberOrZero("TargetPort"),
          (int) port.numberOrZero("PublishedPort"),
          protocol.isEmpty() ? "tcp" : protocol,
          port.textOrEmpty("PublishMode").equals("host"));
    }
  }

  /** Parses a spec that was saved or edited. Later changes of the JSON do not affect the result. */
  public static ServiceSpec parse(Json json) {
    return parse(Document.of("service spec", json.copy()));
  }

  static ServiceSpec parse(Document spec) {
    Function<Document, String> target = network -> network.text("Target");
    return new ServiceSpec(
        spec.text("Name"),
        spec.textMap("Labels"),
        Mode.parse(spec.object("Mode")),
        spec.numberOrZero("Mode", "Replicated", "Replicas"),
        TaskSpec.parse(spec.object("TaskTemplate")),
        // Old clients put them beside the task's template.
        Stream.of(spec.list(target, "TaskTemplate", "Networks"), spec.list(target, "Networks"))
            .flatMap(List::stream)
            .toList(),
        spec.list(Port::parse, "EndpointSpec", "Ports"),
        spec.textOrEmpty("UpdateConfig", "Order").equals("start-first"),
        spec.textOrEmpty("RollbackConfig", "Order").equals("start-first"),
        spec);
  }

  public ContainerSpec container() {
    return task.container();
  }

  /** Empty if the label is not set. */
  public String label(String name) {
    return labels.getOrDefault(name, "");
  }

  public boolean hasLabel(String name) {
    return labels.containsKey(name);
  }

  public boolean isGlobal() {
    return mode == Mode.GLOBAL;
  }

  public boolean isJob() {
    return mode == Mode.JOB;
  }

  /** How long an update or a rollback may go on after its last task has started. */
  public Duration updateWatchTime() {
    Json spec = document.copy();
    Duration longest = DEFAULT_MONITOR;
    for (Json settings : List.of(spec.at("UpdateConfig"), spec.at("RollbackConfig"))) {
      Duration delays = Duration.ofNanos(settings.number("Delay")).multipliedBy(replicas + 1);
      longest = Collections.max(List.of(longest, delays.plusNanos(settings.number("Monitor"))));
    }
    return longest;
  }

  /** Starts a change of a copy. */
  public ServiceEditor edit() {
    return new ServiceEditor(document.copy());
  }
}
