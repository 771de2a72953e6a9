package dev.trivet.driver.docker.failover;

import dev.trivet.duties.DutyRunner;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses a lost server and removes its tasks, so that swarm replaces them at once, and makes the
 * server active again when it returns. Every manager does the same. This class has the threads, and
 * {@link EvictionSteps} the changes.
 */
public final class Evictions implements AutoCloseable {
  /** Where Docker has its swarm manager's socket, unless its exec-root was changed. */
  public static final String CONTROL_DIRECTORY = "/var/run/docker/swarm";

  private static final Logger LOG = LoggerFactory.getLogger(Evictions.class);
  private static final Duration QUICK_INTERVAL = Duration.ofMillis(100);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration FOOTPRINT_INTERVAL = Duration.ofMillis(500);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  /** The swarm may have no leader for a while, so one failed check proves nothing. */
  private static final int FAILED_CHECKS = 6;

  private final LostServers servers;
  private final ClusterContact cluster = new ClusterContact(System::nanoTime);
  private final EvictionSteps steps;
  private final DutyRunner duties = DutyRunner.standalone();

  private volatile boolean canRemoveTasks;
  private volatile String problem = "";

  /** Confined to the thread of the checks. */
  private int checks;

  private Evictions(LostServers servers, InstantSource clock) {
    this.servers = servers;
    this.steps = new EvictionSteps(servers, cluster, clock, System::nanoTime);
  }

  /**
   * Starts the threads.
   *
   * @param isOn if false, it only ends the pauses of earlier evictions
   */
  public static Evictions start(LostServers servers, boolean isOn, InstantSource clock) {
    Evictions evictions = new Evictions(servers, clock);
    servers.start();
    evictions.duties.repeat("returned-servers", INTERVAL, evictions::releaseServers);
    if (isOn) {
      evictions.duties.repeat("failover-check", CHECK_INTERVAL, evictions::check);
      evictions.duties.repeat("service-footprints", QUICK_INTERVAL, evictions::readFootprints);
      evictions.duties.repeat("evictions", QUICK_INTERVAL, evictions::evictLost);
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
              .filter(server ->
                  server.isUsable()
                      && !server.id().equals(members.ownId())
                      && !servers.hasEverResponded(server.id()))
              .map(server ->
                  "gets no response from %s on ports 2377 and 7946".formatted(server.hostname()))
              .findFirst()
              .orElse("");
    }
    checks = found.isEmpty() ? 0 : Math.min(checks + 1, FAILED_CHECKS);
    String lasting = checks == FAILED_CHECKS ? found : "";
    if (!lasting.isEmpty() && !lasting.equals(problem)) {
      LOG.warn("a failover may have to wait for swarm, because this manager {}", lasting);
    }
    problem = lasting;
    return CHECK_INTERVAL;
  }

  private String checkControlSocket() {
    String failure = "cannot remove tasks through " + SwarmControl.SOCKET;
    try (SwarmControl control = new SwarmControl(SwarmControl.SOCKET)) {
      control.check();
      canRemoveTasks = true;
      return "";
    } catch (StatusRuntimeException e) {
      return failure + " (" + e.getStatus().getCode() + ")";
    } catch (IOException e) {
      return failure + " (" + e.getMessage() + ")";
    }
  }

  /** It begins with a server's silence, so an eviction does not wait for it. */
  private Duration readFootprints() {
    if (servers.mayHaveToEvict()) {
      long requested = System.nanoTime();
      cluster.record(servers.readFootprints(), requested);
    }
    return FOOTPRINT_INTERVAL;
  }

  private Duration evictLost() throws IOException {
    try (LocalManager swarm = new LocalManager(servers)) {
      boolean hasEvicted = canRemoveTasks && steps.evictLost(swarm);
      return servers.isFailingOver() && !hasEvicted ? QUICK_INTERVAL : INTERVAL;
    }
  }

  private Duration releaseServers() {
    try (LocalManager swarm = new LocalManager(servers)) {
      steps.releaseServers(swarm);
      return INTERVAL;
    }
  }

  @Override
  public void close() {
    duties.closeAll();
  }
}
