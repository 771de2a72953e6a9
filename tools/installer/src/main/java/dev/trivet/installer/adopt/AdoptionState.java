package dev.trivet.installer.adopt;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmConfig;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.compose.ComposeProject;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * How far an unfinished adoption has come. It is the label of a swarm config, because a label can
 * be changed in one step.
 *
 * @param origin the server and the project that are adopted
 * @param volumes those that the adoption has created, or is about to
 * @param jobs see {@link Inventory}; once all containers are stopped, Docker no longer tells
 * @param mayBeInUse whether the deployment has begun, so that the volumes may hold the newest data
 * @param copiedRuns the {@linkplain Container#run runs} whose data was copied; empty if unknown
 */
record AdoptionState(
    String origin,
    Set<String> volumes,
    Set<String> jobs,
    boolean mayBeInUse,
    Set<String> copiedRuns) {
  private static final String LABEL = "trivet.adopt";

  static String nameOf(String stack) {
    return "trivet-adopt-" + stack;
  }

  static String originOf(ComposeProject.Source source, String nodeId) {
    return "the %s %s on the server %s"
        .formatted(source.isStack() ? "stack" : "project", source.name(), nodeId);
  }

  /** Fails if the stack's unfinished adoption has another origin. */
  static Optional<AdoptionState> read(Daemon manager, String stack, String origin) {
    Optional<AdoptionState> checkpoint = read(manager, stack);
    if (checkpoint.isPresent() && !checkpoint.get().origin().equals(origin)) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the adoption of %s as the stack %s is unfinished; finish it, or run 'docker config rm %s'"
              .formatted(checkpoint.get().origin(), stack, nameOf(stack)));
    }
    return checkpoint;
  }

  private static Optional<AdoptionState> read(Daemon manager, String stack) {
    return find(manager, stack)
        .map(config -> Json.parse(config.labels().getOrDefault(LABEL, "")))
        .map(state ->
            new AdoptionState(
                state.text("origin"),
                Set.copyOf(state.texts("volumes")),
                Set.copyOf(state.texts("jobs")),
                state.flag("may_be_in_use"),
                Set.copyOf(state.texts("copied_runs"))));
  }

  /** The data of these stopped containers is copied. */
  AdoptionState inUse(List<Container> containers) {
    Set<String> runs =
        containers.stream().flatMap(each -> each.run().stream()).collect(Collectors.toSet());
    return new AdoptionState(origin, volumes, jobs, true, runs);
  }

  boolean hasRunSinceTheCopy(Container container) {
    return !copiedRuns.isEmpty()
        && container.run().filter(run -> !copiedRuns.contains(run)).isPresent();
  }

  void write(Daemon manager, String stack) {
    Json state =
        Json.of(
            Map.of(
                "origin",
                origin,
                "volumes",
                volumes,
                "jobs",
                jobs,
                "may_be_in_use",
                mayBeInUse,
                "copied_runs",
                copiedRuns));
    Json spec =
        Json.object()
            .put("Name", nameOf(stack))
            .put("Labels", Map.of(LABEL, state.toString()))
            .put(
                "Data",
                Base64.getEncoder()
                    .encodeToString("An unfinished 'trivet swarm adopt'.".getBytes(UTF_8)));
    String path =
        find(manager, stack)
            .map(old -> "/configs/%s/update?version=%d".formatted(old.id(), old.version()))
            .orElse("/configs/create");
    manager.require("POST", path, spec);
  }

  static void remove(Daemon manager, String stack) {
    find(manager, stack).ifPresent(config -> manager.delete("/configs/" + config.id()));
  }

  private static Optional<SwarmConfig> find(Daemon manager, String stack) {
    return new SwarmApi(manager)
        .configs(Daemon.filter("label", LABEL)).stream()
            .filter(each -> each.name().equals(nameOf(stack)))
            .findFirst();
  }
}
