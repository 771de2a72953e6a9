package dev.trivet.chaos.week;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Ordinary commands that must lose nothing, although they are unwise. Confined to one thread. */
final class Mistakes {
  /** Long enough for two databases to damage their files. */
  private static final Duration OVERLAP = Duration.ofSeconds(12);

  private final Lab lab;
  private final Observer observer;
  private final Provider provider;
  private final Operator operator;
  private final Records records;
  private final Convergence convergence;
  private final Runnable settle;
  private final List<String> violations = new ArrayList<>();

  /** Those that the replicas of {@link App#SLOTS} had when the operator last scaled it. */
  private Set<String> slotVolumes = Set.of("slots-1", "slots-2");

  Mistakes(
      Lab lab,
      Observer observer,
      Provider provider,
      Operator operator,
      Records records,
      Convergence convergence,
      Runnable settle) {
    this.lab = lab;
    this.observer = observer;
    this.provider = provider;
    this.operator = operator;
    this.records = records;
    this.convergence = convergence;
    this.settle = settle;
  }

  void run(Step step) {
    provider.repair();
    var _ = operator.fix(App.DB);
    settle.run();
    int database = observer.running(App.DB.service()).getFirst().server();
    switch (step.kind()) {
      case SECOND_REPLICA ->
          onlyOn(
              database,
              () -> {
                operator.scale(App.DB, 2);
                lab.sleep(OVERLAP);
                operator.scale(App.DB, 1);
              });
      case START_FIRST ->
          onlyOn(
              database,
              () -> {
                operator.deployNext(App.DB, Set.of("start-first"), false);
                lab.sleep(OVERLAP);
                operator.deployNext(App.DB, Set.of(), false);
              });
      case REMOVE_DANGLING -> {
        scale(App.DB, 0);
        lab.type(
            database % Lab.SERVERS.size() + 1,
            "docker container prune --force; docker volume ls -qf dangling=true | xargs -r docker volume rm || true");
        operator.scale(App.DB, 1);
      }
      case SHRINK_SLOTS -> shrinkSlots(database % Lab.SERVERS.size() + 1);
      case SHUT_DOWN_ALL -> shutDownAll(step);
      default -> throw new AssertionError(step);
    }
  }

  /** As if the other servers were full. */
  private void onlyOn(int server, Runnable commands) {
    setOthers(server, "pause");
    commands.run();
    setOthers(server, "active");
  }

  private void setOthers(int server, String availability) {
    Lab.SERVERS.stream()
        .filter(other -> other != server)
        .forEach(other ->
            lab.type(1, "docker node update --availability %s n%d".formatted(availability, other)));
  }

  /** Swarm first removes a replica that shares its server, which leaves a gap in the slots. */
  private void shrinkSlots(int server) {
    scale(App.SLOTS, 0);
    onlyOn(server, () -> scale(App.SLOTS, 2));
    scale(App.SLOTS, 3);
    scale(App.SLOTS, 2);
    slotVolumes = volumesOfSlots();
  }

  private void scale(App app, int replicas) {
    operator.scale(app, replicas);
    convergence.await(() ->
        observer.running(app.service()).size() == replicas
                && (app != App.SLOTS || volumesOfSlots().size() == replicas)
            ? List.of()
            : List.of(app.service() + " is not scaled to " + replicas));
  }

  private void shutDownAll(Step step) {
    List<Observer.Container> savers = observer.running(App.SLOTS.service());
    provider.run(step);
    savers.stream()
        .filter(container -> !records.hasSaved(container.id()))
        .forEach(container ->
            violations.add(
                "container %s could not save its state when all servers shut down"
                    .formatted(container.id())));
  }

  private Set<String> volumesOfSlots() {
    List<String> containers =
        observer.running(App.SLOTS.service()).stream().map(Observer.Container::id).toList();
    return records.origins().stream()
        .filter(origin -> containers.contains(origin.container()))
        .map(Records.Origin::volume)
        .collect(Collectors.toSet());
  }

  /** For a swarm that has settled. */
  void requireSameSlots() {
    Set<String> found = volumesOfSlots();
    if (found.size() == slotVolumes.size() && !found.equals(slotVolumes)) {
      violations.add("the replicas that had %s now have %s".formatted(slotVolumes, found));
      slotVolumes = found;
    }
  }

  List<String> violations() {
    return List.copyOf(violations);
  }
}
