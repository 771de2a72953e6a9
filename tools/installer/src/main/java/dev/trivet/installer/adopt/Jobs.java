package dev.trivet.installer.adopt;

import dev.trivet.installer.compose.ComposeProject;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Tells the services of a project that run to an end from those that keep running. */
public final class Jobs {
  /** Marks a job's service. To swarm it is an ordinary one, which would run whenever it is made. */
  public static final String LABEL = "trivet.job";

  private Jobs() {}

  /** The services that have ended by themselves while others go on running. */
  static Set<String> endedAmong(List<Container> containers) {
    boolean isUp = containers.stream().anyMatch(Container::isRunning);
    return containers.stream()
        .filter(each -> isUp && each.inspected().state().hasSucceeded())
        .map(Container::service)
        .collect(Collectors.toSet());
  }

  /**
   * The services of a project that may be jobs or not: nothing restarts them, and they have no
   * running container to show it.
   *
   * @param known those that count as jobs, or that the user has said are none
   */
  static List<String> unclearAmong(
      ComposeProject project, List<Container> containers, Set<String> known) {
    return project.services().keySet().stream()
        .filter(service -> !project.isStack() && !containers.isEmpty() && !known.contains(service))
        .filter(service ->
            !isJob(project, Set.of(), service) && isJob(project, Set.of(service), service))
        .filter(service ->
            containers.stream()
                .noneMatch(each -> each.service().equals(service) && each.isRunning()))
        .toList();
  }

  /**
   * Whether another service waits for the end of this one, or it has ended and is not restarted.
   *
   * @param ended as from {@link #endedAmong}
   */
  static boolean isJob(ComposeProject project, Set<String> ended, String service) {
    if (project.isStack()) {
      return false;
    }
    boolean isAwaited =
        project.services().values().stream()
            .map(other -> other.text("depends_on", service, "condition"))
            .anyMatch("service_completed_successfully"::equals);
    String restart = project.model().text("services", service, "restart");
    return isAwaited || (ended.contains(service) && !restart.matches("always|unless-stopped"));
  }
}
