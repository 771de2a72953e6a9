package dev.trivet.chaos.week;

import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** Says what still differs from a settled swarm. Confined to one thread. */
final class Convergence {
  private static final String NO_SWARM = "the swarm does not respond";

  private record Swarm(List<SwarmNode> servers, List<Service> services, List<Task> tasks) {}

  private final Lab lab;
  private final Observer observer;
  private final Records records;
  private final Duration limit;

  Convergence(Lab lab, Observer observer, Records records, Duration limit) {
    this.lab = lab;
    this.observer = observer;
    this.records = records;
    this.limit = limit;
  }

  /** Throws {@link Stopped} if there are still problems at the limit. */
  void await(Supplier<List<String>> problems) {
    long end = lab.now() + limit.toMillis();
    for (List<String> found = problems.get(); !found.isEmpty(); found = problems.get()) {
      if (lab.now() > end) {
        throw new Stopped("after " + limit.toSeconds() + " s, " + String.join("; ", found));
      }
      Lab.pause(Duration.ofSeconds(1));
    }
  }

  private Optional<Swarm> read(int server) {
    return lab.ask(
        server,
        docker ->
            new Swarm(
                docker.swarm().nodes(),
                docker.swarm().services(),
                docker.swarm().tasks(DockerApi.ALL)));
  }

  /** Of the servers, Trivet and the clients. */
  List<String> serverProblems() {
    Swarm swarm = read(1).orElse(null);
    if (swarm == null) {
      return List.of(NO_SWARM);
    }
    List<String> problems = new ArrayList<>();
    for (SwarmNode server : swarm.servers()) {
      if (!server.isUsable() || !server.isReachableManager()) {
        problems.add(
            "%s is %s, %s and %s"
                .formatted(
                    server.hostname(),
                    server.status(),
                    server.availability(),
                    server.isReachableManager() ? "reachable" : "unreachable"));
      } else if (!server.hasVolumeDriver("trivet")) {
        problems.add("the swarm does not know the driver of " + server.hostname());
      }
    }
    for (int server : Lab.SERVERS) {
      for (String service :
          List.of("trivet_node-" + server, "trivet-driver_agent", Observer.DRIVER, "clients")) {
        List<Observer.Container> found =
            observer.running(service).stream()
                .filter(container -> container.server() == server)
                .toList();
        if (found.size() != 1
            || !(service.equals(Observer.DRIVER) || isWanted(found.getFirst(), swarm))) {
          problems.add(service + " does not run steadily on n" + server);
        }
      }
      if (problems.isEmpty() && !isReady(server)) {
        problems.add("the node of n" + server + " is not ready");
      }
    }
    return List.copyOf(problems);
  }

  private boolean isReady(int server) {
    String authority = lab.fileOf(1, "/srv/root/.config/trivet/ca.pem").toString();
    return lab.run(
            List.of(
                "curl",
                "-sf",
                "--noproxy",
                "*",
                "-m",
                "3",
                "--cacert",
                authority,
                "https://" + lab.address(server) + ":2379/readyz"))
        .isOk();
  }

  private static boolean isWanted(Observer.Container container, Swarm swarm) {
    return swarm.tasks().stream()
        .anyMatch(
            task -> task.id().equals(container.task()) && task.isWanted() && !task.hasStopped());
  }

  /** While a server is faulty, an update may be unfinished, but clients must be served. */
  List<String> appProblems(Operator operator, Provider provider, long sinceMillis) {
    Swarm swarm = read(provider.healthyServer()).orElse(null);
    if (swarm == null) {
      return List.of(NO_SWARM);
    }
    Map<String, Long> acknowledged = records.lastAcknowledgements();
    List<String> problems = new ArrayList<>();
    for (App app : App.values()) {
      Service service =
          swarm.services().stream()
              .filter(each -> each.name().equals(app.service()))
              .findFirst()
              .orElseThrow();
      operator.review(app, service);
      Release release = operator.current(app);
      if (release.isBroken()) {
        continue;
      }
      if (release.replicas() > 0 && acknowledged.getOrDefault(app.stack(), 0L) < sinceMillis) {
        problems.add(app.service() + " serves no client");
      }
      if (!provider.hasFault()) {
        problems.addAll(deploymentProblems(release, service, swarm));
      }
    }
    if (acknowledged.getOrDefault(Records.S3, 0L) < sinceMillis) {
      problems.add("S3 serves no client");
    }
    return List.copyOf(problems);
  }

  private List<String> deploymentProblems(Release release, Service service, Swarm swarm) {
    List<String> problems = new ArrayList<>();
    List<Observer.Container> containers = observer.running(service.name());
    List<String> versions = containers.stream().map(Observer.Container::version).toList();
    if (!versions.equals(
            Collections.nCopies(release.containers(), Integer.toString(release.version())))
        || !containers.stream().allMatch(container -> isWanted(container, swarm))) {
      String error =
          swarm.tasks().stream()
              .filter(task -> task.serviceId().equals(service.id()) && !task.error().isEmpty())
              .map(task -> " (" + task.error() + ")")
              .findFirst()
              .orElse("");
      problems.add(
          "%s runs the versions %s, and not %d of version %d%s"
              .formatted(service.name(), versions, release.containers(), release.version(), error));
    }
    if (service.isUpdating()) {
      problems.add("the update of " + service.name() + " has not ended");
    }
    if (release.app() == App.SPARED
        && problems.isEmpty()
        && waitingSpares() != release.replicas() - release.containers()) {
      problems.add(service.name() + " lacks a spare");
    }
    return problems;
  }

  private long waitingSpares() {
    return Lab.SERVERS.stream()
        .filter(server ->
            lab.ask(server, docker -> Optional.ofNullable(docker.findVolume(App.SPARED.volume())))
                .flatMap(found -> found)
                .filter(volume -> "a spare is waiting".equals(volume.status().get("here")))
                .isPresent())
        .count();
  }
}
