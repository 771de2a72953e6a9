package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.MountPoint;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.installer.compose.ComposeProject;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What an adoption changes, as it was before. It is saved beside the stack file before the first
 * change, so the way back depends neither on the project's files nor on the shell's variables.
 *
 * @param origin see {@link AdoptionState}
 * @param volumes those that the adoption creates
 * @param starts for a Compose project, its services in the order of their start
 * @param specs for a stack, the specs of its services, by their names
 * @param stopped for a stack, the services that ran here and are stopped for the copy
 */
record OldSettings(
    String origin,
    Set<String> volumes,
    List<Start> starts,
    Map<String, Json> specs,
    Set<String> stopped) {

  /**
   * How the containers of a Compose service come back.
   *
   * @param restart the policy, such as always or on-failure:3
   */
  record Start(String service, String restart, boolean isJob) {
    String policy() {
      return restart.split(":", 2)[0];
    }

    long retries() {
      String[] parts = restart.split(":", 2);
      return parts.length == 2 ? Long.parseLong(parts[1].strip()) : 0;
    }
  }

  /**
   * Notes the settings of a Compose project.
   *
   * @param stopped its containers, in the order of their stop
   */
  static OldSettings ofProject(
      AdoptionState checkpoint, ComposeProject project, List<Container> stopped) {
    Map<String, Start> starts = new LinkedHashMap<>();
    for (Container container : stopped.reversed()) {
      String service = container.service();
      String actual = container.inspected().restartPolicy();
      String declared = project.model().text("services", service, "restart");
      // Only the files have the number of retries.
      starts.putIfAbsent(
          service,
          new Start(
              service,
              declared.startsWith(actual + ":") ? declared : actual,
              Jobs.isJob(project, checkpoint.jobs(), service)));
    }
    return new OldSettings(
        checkpoint.origin(),
        checkpoint.volumes(),
        List.copyOf(starts.values()),
        Map.of(),
        Set.of());
  }

  /**
   * Notes the specs of a stack. One whose data is copied gets what it needs to find that data
   * again: the names of its anonymous volumes, and this server.
   *
   * @param stopped the containers whose data is copied
   * @param nodeId this server; empty if the swarm has no other
   */
  static OldSettings ofStack(
      AdoptionState checkpoint,
      String stack,
      List<ServiceSpec> specs,
      List<Container> stopped,
      String nodeId) {
    Map<String, Json> saved = new TreeMap<>();
    Set<String> running = new TreeSet<>();
    for (ServiceSpec spec : specs) {
      ServiceEditor old = spec.edit();
      List<Container> own =
          stopped.stream()
              .filter(each -> spec.name().equals(stack + "_" + each.service()))
              .toList();
      if (own.size() == 1) {
        own.getFirst().mounts().stream()
            .filter(MountPoint::isAnonymous)
            .forEach(mount -> name(old, mount));
      }
      List<String> constraints = spec.task().constraints();
      if (!own.isEmpty()
          && !nodeId.isEmpty()
          && constraints.stream().noneMatch(FailoverAdvice::isPin)) {
        old.setConstraints(
            Stream.concat(constraints.stream(), Stream.of("node.id == " + nodeId)).toList());
      }
      if (own.stream().anyMatch(Container::isRunning)) {
        running.add(spec.name());
      }
      saved.put(spec.name(), old.json());
    }
    return new OldSettings(checkpoint.origin(), checkpoint.volumes(), List.of(), saved, running);
  }

  private static void name(ServiceEditor spec, MountPoint anonymous) {
    String target = Mount.normalize(anonymous.destination());
    List<Json> mounts =
        new ArrayList<>(spec.mounts(mount -> !Mount.normalize(mount.target()).equals(target)));
    mounts.add(
        Json.object()
            .put("Type", "volume")
            .put("Source", anonymous.name())
            .put("Target", target)
            .put("ReadOnly", !anonymous.isWritable()));
    spec.container().put("Mounts", mounts);
  }

  /** These settings, but the earlier ones of each service that an interrupted run has stopped. */
  OldSettings resuming(OldSettings earlier) {
    List<Start> mergedStarts = new ArrayList<>();
    for (Start now : starts) {
      mergedStarts.add(
          earlier.starts.stream()
              .filter(old -> old.service().equals(now.service()))
              .filter(old ->
                  now.restart().equals(OldContainers.POLICIES_WHILE_STOPPED.get(old.policy())))
              .map(old -> new Start(now.service(), old.restart(), now.isJob()))
              .findFirst()
              .orElse(now));
    }
    Map<String, Json> mergedSpecs = new TreeMap<>(specs);
    Set<String> mergedStopped = new TreeSet<>(stopped);
    earlier.specs.forEach((name, old) -> {
      Json now = specs.get(name);
      if (now != null && earlier.stopped.contains(name) && ServiceSpec.parse(now).replicas() == 0) {
        mergedSpecs.put(name, old);
        mergedStopped.add(name);
      }
    });
    return new OldSettings(origin, volumes, mergedStarts, mergedSpecs, mergedStopped);
  }

  Json toJson() {
    return Json.object()
        .put("origin", origin)
        .put("volumes", volumes)
        .put(
            "starts",
            starts.stream()
                .map(each ->
                    Map.of(
                        "service",
                        each.service(),
                        "restart",
                        each.restart(),
                        "is_job",
                        each.isJob()))
                .toList())
        .put("specs", specs)
        .put("stopped", stopped);
  }

  static OldSettings parse(Json json) {
    return new OldSettings(
        json.text("origin"),
        Set.copyOf(json.texts("volumes")),
        json.list("starts").stream()
            .map(each -> new Start(each.text("service"), each.text("restart"), each.flag("is_job")))
            .toList(),
        json.fields("specs"),
        Set.copyOf(json.texts("stopped")));
  }

  @Override
  public String toString() {
    return origin; // The specs have secrets.
  }
}
