package dev.trivet.installer.restore;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.Task;
import dev.trivet.proto.definitions.SavedSwarm;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * How a stack's services differ from saved ones. It does no I/O.
 *
 * @param present by name
 * @param saved by name
 */
record StackChanges(Map<String, ServiceSpec> present, Map<String, ServiceSpec> saved) {
  static StackChanges between(SavedSwarm present, SavedSwarm saved) {
    return new StackChanges(byName(present), byName(saved));
  }

  private static Map<String, ServiceSpec> byName(SavedSwarm swarm) {
    Map<String, ServiceSpec> specs = new TreeMap<>();
    SwarmDefinitions.specsOf(swarm).forEach(spec -> specs.put(spec.name(), spec));
    return specs;
  }

  /** The saved services that are missing or different. */
  List<ServiceSpec> toPut() {
    return saved.values().stream().filter(spec -> differs(spec.name())).toList();
  }

  List<String> toRemove() {
    return present.keySet().stream().filter(name -> !saved.containsKey(name)).toList();
  }

  boolean differs(String name) {
    ServiceSpec now = present.get(name);
    ServiceSpec then = saved.get(name);
    if (now == null || then == null) {
      return now != null || then != null;
    }
    return !differences(now, then).isEmpty();
  }

  /**
   * One line for each service that changes. Variables may be secret, so it has none of their
   * values.
   */
  List<String> describe() {
    List<String> lines = new ArrayList<>();
    for (ServiceSpec then : toPut()) {
      ServiceSpec now = present.get(then.name());
      lines.add(
          now == null
              ? "create " + then.name()
              : "change %s: %s".formatted(then.name(), String.join(", ", differences(now, then))));
    }
    toRemove().forEach(name -> lines.add("remove " + name));
    return lines;
  }

  private static List<String> differences(ServiceSpec now, ServiceSpec then) {
    Map<String, Json> first = settingsOf(now);
    Map<String, Json> second = settingsOf(then);
    return Stream.concat(first.keySet().stream(), second.keySet().stream())
        .distinct()
        .sorted()
        .filter(name -> !Objects.equals(first.get(name), second.get(name)))
        .map(name ->
            switch (name) {
              case "Image" ->
                  "image %s to %s".formatted(now.container().image(), then.container().image());
              case "Mode" ->
                  now.mode() == then.mode()
                      ? "replicas %d to %d".formatted(now.replicas(), then.replicas())
                      : "mode";
              case "Env" -> "variables";
              case "EndpointSpec" -> "ports";
              default -> name.toLowerCase(Locale.ROOT);
            })
        .toList();
  }

  /** Without the fields that are empty, which Docker leaves out or adds as it likes. */
  private static Map<String, Json> settingsOf(ServiceSpec service) {
    ServiceEditor spec = service.edit();
    spec.moveNetworksToTask();
    Map<String, Json> settings = new TreeMap<>(spec.json().fields());
    settings.putAll(spec.json().fields("TaskTemplate"));
    spec.container()
        .fields()
        .forEach((name, value) ->
            settings.put(name.equals("Labels") ? "Container labels" : name, value));
    List.of("TaskTemplate", "ContainerSpec", "ForceUpdate").forEach(settings::remove);
    settings.values().removeIf(value -> Set.of("null", "{}", "[]").contains(value.toString()));
    return settings;
  }

  /**
   * Whether a service may have had other settings at a time for which none were saved.
   *
   * @param tasks newest first
   */
  static boolean mayHaveChanged(Service service, List<Task> tasks, Instant time) {
    return service.updatedAt().isAfter(time)
        && tasks.stream()
            .filter(task -> !task.createdAt().isAfter(time))
            .findFirst()
            .filter(service::isCurrent)
            .isEmpty();
  }

  /** The data of a stack that stays as it is when these volumes are restored. */
  static List<String> dataLeft(
      List<ServiceSpec> services, List<String> restored, Set<String> existing) {
    Set<String> left = new TreeSet<>();
    for (ServiceSpec service : services) {
      for (MountSpec mount : service.container().mounts()) {
        List<String> volumes = Selection.volumesOf(service, mount, existing);
        volumes.stream()
            .filter(name -> !restored.contains(name))
            .forEach(name -> left.add("the volume " + name));
        if (volumes.isEmpty() && !mount.isReadOnly() && !mount.source().isEmpty()) {
          left.add((mount.isBind() ? "the servers' path " : "the volume ") + mount.source());
        }
      }
    }
    return List.copyOf(left);
  }
}
