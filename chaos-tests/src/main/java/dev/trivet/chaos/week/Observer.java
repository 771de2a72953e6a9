package dev.trivet.chaos.week;

import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Watches the containers of every server by its own daemon, not by the swarm. Thread-safe. */
final class Observer implements AutoCloseable {
  static final String DRIVER = "trivet-volume-driver";

  /** A container of a service, or the volume driver. */
  record Container(
      int server, String id, String service, String task, String slot, String version) {}

  /** A container was seen running for the last time, and later was not. */
  record End(Container container, long seenMillis, long missedMillis) {}

  private final Lab lab;
  private final Map<Integer, List<Container>> running = new ConcurrentHashMap<>();
  private final List<End> ends = new CopyOnWriteArrayList<>();
  private volatile boolean isClosed;

  Observer(Lab lab) {
    this.lab = lab;
  }

  void start() {
    Lab.SERVERS.forEach(server -> Thread.ofVirtual().name("observer").start(() -> watch(server)));
  }

  private void watch(int server) {
    List<Container> before = List.of();
    long seen = 0;
    while (!isClosed) {
      long asked = lab.now();
      List<Container> found = lab.ask(server, docker -> list(server, docker)).orElse(null);
      if (found != null) {
        for (Container container : before) {
          if (!found.contains(container)) {
            ends.add(new End(container, seen, lab.now()));
          }
        }
        before = found;
        seen = asked;
      }
      running.put(server, found == null ? List.of() : found);
      Lab.pause(Duration.ofSeconds(1));
    }
  }

  private static List<Container> list(int server, DockerApi docker) {
    return docker.containers(DockerApi.ALL).stream()
        .map(each ->
            new Container(
                server,
                each.id().substring(0, 12),
                each.name().equals(DRIVER)
                    ? DRIVER
                    : each.label(ContainerSummary.SERVICE_NAME_LABEL),
                each.label(ContainerSummary.TASK_LABEL),
                each.name().replaceAll("^[^.]*\\.|\\.[^.]*$", ""),
                each.label(Release.VERSION)))
        // These end by themselves.
        .filter(container -> !container.service().matches("|job|trivet-helper-.*|notes.*"))
        .toList();
  }

  List<Container> running() {
    return running.values().stream().flatMap(List::stream).toList();
  }

  List<Container> running(String service) {
    return running().stream().filter(container -> container.service().equals(service)).toList();
  }

  List<End> ends() {
    return List.copyOf(ends);
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
