package dev.trivet.plugin.internal.failover;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.internal.EvictionLabels;
import dev.trivet.swarm.docker.internal.api.Service;
import dev.trivet.swarm.docker.internal.api.SwarmApi;
import dev.trivet.swarm.docker.internal.api.SwarmNode;
import dev.trivet.swarm.docker.internal.api.Task;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses a lost server and removes its tasks, so that swarm replaces them at once, and makes the
 * server active again when it returns. Every manager does the same. Each step can be repeated, and
 * all state is in the swarm, so any manager finishes what another has begun.
 */
public final class Evictions implements AutoCloseable {
  /** Where Docker has its swarm manager's socket, unless its exec-root was changed. */
  public static final String CONTROL_DIRECTORY = "/var/run/docker/swarm";

  private static final Logger LOG = LoggerFactory.getLogger(Evictions.class);
  private static final Duration QUICK_INTERVAL = Duration.ofMillis(100);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /** The swarm may have no leader for a while, so one failed check proves nothing. */
  private static final int FAILED_CHECKS = 6;

  private final LostServers servers;
  private final Path controlSocket;
  private final InstantSource clock;
  private final Loops loops = new Loops();

  private volatile boolean canRemoveTasks;
  private volatile String problem = "";

  /** Confined to the thread of the checks. */
  private int checks;

  private Evictions(LostServers servers, Path controlSocket, InstantSource clock) {
    this.servers = servers;
    this.controlSocket = controlSocket;
    this.clock = clock;
  }

  /**
   * Starts the threads.
   *
   * @param isOn if false, it only ends the pauses of earlier evictions
   */
  public static Evictions start(LostServers servers, boolean isOn, InstantSource clock) {
    Evictions evictions = new Evictions(servers, SwarmControl.SOCKET, clock);
    servers.start();
    evictions.loops.start("returned-servers", INTERVAL, evictions::releaseReturned);
    if (isOn) {
      evictions.loops.start("failover-check", CHECK_INTERVAL, evictions::check);
      evictions.loops.start("evictions", QUICK_INTERVAL, evictions::evictLost);
    }
    return evictions;
  }

  /** Why this manager would not move the services of a lost server; empty if it would. */
  public String problem() {
    return problem;
  }

  private Duration check() {
    Members members = servers.members();
    if (!members.isManager()) {
      problem = "";
      checks = 0;
      return INTERVAL;
    }
    String found = canRemoveTasks ? "" : checkControlSocket();
    if (found.isEmpty()) {
      found =
          members.servers().stream()
              .filter(
                  server ->
                      server.isUsable()
                          && !server.id().equals(members.ownId())
                          && !servers.hasEverResponded(server.id()))
              .map(
                  server ->
                      "gets no response from %s on ports 2377 and 7946"
                          .formatted(server.hostname()))
              .findFirst()
              .orElse("");
    }
    checks = found.isEmpty() ? 0 : Math.min(checks + 1, FAILED_CHECKS);
    String lasting = checks == FAILED_CHECKS ? found : "";
    if (!lasting.isEmpty() && !lasting.equals(problem)) {
      LOG.warn(
          getMarker("Evictions.unavailable"),
          "a failover may have to wait for swarm, because this manager {}",
          lasting);
    }
    problem = lasting;
    return CHECK_INTERVAL;
  }

  private String checkControlSocket() {
    String failure = "cannot remove tasks through " + controlSocket;
    try (SwarmControl control = new SwarmControl(controlSocket)) {
      control.check();
      canRemoveTasks = true;
      return "";
    } catch (StatusRuntimeException e) {
      return failure + " (" + e.getStatus().getCode() + ")";
    } catch (IOException e) {
      return failure + " (" + e.getMessage() + ")";
    }
  }

  private Duration evictLost() throws IOException {
    boolean hasEvicted = false;
    for (SwarmNode server : servers.members().servers()) {
      if (canRemoveTasks && !server.isDown() && servers.isLost(server.id())) {
        evict(server.id());
        hasEvicted = true;
      }
    }
    return servers.isFailingOver() && !hasEvicted ? QUICK_INTERVAL : INTERVAL;
  }

  /** A request can wait for an election, so each change checks again that the server is lost. */
  private void evict(String id) throws IOException {
    List<SwarmNode> all = servers.withDocker(docker -> docker.swarm().nodes());
    SwarmNode lost = all.stream().filter(server -> server.id().equals(id)).findFirst().orElse(null);
    if (lost == null || lost.isDown() || lost.availability().equals("drain")) {
      return;
    }
    if (lost.availability().equals("active")) {
      update(
          id,
          spec -> {
            if (servers.isLost(id)) {
              EvictionLabels.pause(spec, clock.instant());
            }
          });
      if (!servers.isLost(id)) {
        return;
      }
      LOG.warn(
          getMarker("Evictions.paused"),
          "paused server {}, because a majority of the managers get no response from it",
          lost.hostname());
    }
    List<SwarmNode> others =
        all.stream()
            .filter(server -> !server.id().equals(id) && !servers.isLost(server.id()))
            .toList();
    Map<String, String> movable =
        servers.withDocker(docker -> movableTasks(docker.swarm(), id, others));
    if (movable.isEmpty()) {
      return;
    }
    try (SwarmControl control = new SwarmControl(controlSocket)) {
      movable.forEach(
          (task, service) -> {
            if (servers.isLost(id) && control.removeTask(task)) {
              LOG.warn(
                  getMarker("Evictions.moved"),
                  "removed task {} of service {} from the lost server {}, so that swarm replaces it",
                  task,
                  service,
                  lost.hostname());
            }
          });
    }
    if (lost.availability().equals("pause") && !EvictionLabels.isEvicted(lost)) {
      // An operator has paused it.
      update(id, spec -> EvictionLabels.recordTime(spec, clock.instant()));
    }
  }

  /** The names of their services, by the ids of the tasks. */
  private static Map<String, String> movableTasks(
      SwarmApi swarm, String lostId, List<SwarmNode> others) {
    Map<String, String> movable = new LinkedHashMap<>();
    List<String> serviceIds =
        swarm.tasks(Daemon.filter("node", lostId)).stream()
            .filter(task -> task.isWanted() && !task.serviceId().isEmpty())
            .map(Task::serviceId)
            .distinct()
            .toList();
    for (String serviceId : serviceIds) {
      Service service = swarm.findService(serviceId);
      if (service != null) {
        MovableTasks.of(service, swarm.tasks(service), lostId, others)
            .forEach(task -> movable.put(task.id(), service.name()));
      }
    }
    return movable;
  }

  private Duration releaseReturned() {
    for (SwarmNode server : servers.members().servers()) {
      // If an operator has changed the availability, only the label is left to remove.
      if (EvictionLabels.isEvicted(server)
          && (!server.availability().equals("pause") || servers.hasReturned(server.id()))) {
        release(server.id());
      }
    }
    return INTERVAL;
  }

  /** The list of members is some seconds old, so this decides again. */
  private void release(String id) {
    SwarmNode server = servers.withDocker(docker -> docker.swarm().node(id));
    boolean isPaused = server.availability().equals("pause");
    if (!EvictionLabels.isEvicted(server) || (isPaused && !servers.hasReturned(id))) {
      return;
    }
    update(
        id,
        spec -> {
          if (spec.text("Availability").equals(server.availability())) {
            EvictionLabels.release(spec);
          }
        });
    if (isPaused) {
      LOG.info(
          getMarker("Evictions.returned"),
          "server {} responds, and is active again",
          server.hostname());
    }
  }

  private void update(String id, Consumer<Json> change) {
    var _ =
        servers.withDocker(
            docker -> {
              docker.swarm().updateNode(id, change);
              return id;
            });
  }

  @Override
  public void close() {
    loops.close();
  }
}
