package dev.trivet.driver.docker.failover;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.moves.Decision;
import dev.trivet.docker.moves.EvictionRule;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.proto.services.Footprint;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The changes that evictions make to a swarm. Each can be repeated, and all state is in the swarm,
 * so any manager finishes what another has begun. One thread may call {@link #evictLost} while
 * another calls {@link #releaseServers}.
 */
final class EvictionSteps {
  private static final Logger LOG = LoggerFactory.getLogger(EvictionSteps.class);

  /** Swarm gives a server up after this many heartbeats, each up to half a second late. */
  private static final int MISSED_HEARTBEATS = 3;

  private static final Duration HEARTBEAT_MARGIN = Duration.ofSeconds(5);

  /** In a longer time between two looks, swarm may have lost its leader and restarted its timer. */
  private static final Duration LONGEST_GAP = Duration.ofSeconds(5);

  /** What the managers' probes say. */
  interface Probes {
    Members members();

    boolean isLost(String serverId);

    boolean hasReturned(String serverId);
  }

  /** The first and the last of the looks in a row at which swarm called a silent server ready. */
  private record Ready(long firstNanos, long lastNanos) {}

  private final Probes probes;
  private final ClusterContact cluster;
  private final InstantSource clock;
  private final LongSupplier nanoTime;

  /** By the server's id. Confined to the thread that releases. */
  private final Map<String, Ready> ready = new HashMap<>();

  EvictionSteps(Probes probes, ClusterContact cluster, InstantSource clock, LongSupplier nanoTime) {
    this.probes = probes;
    this.cluster = cluster;
    this.clock = clock;
    this.nanoTime = nanoTime;
  }

  /** Pauses the lost servers and removes the tasks that can move. Returns whether it found one. */
  boolean evictLost(SwarmManager swarm) throws IOException {
    boolean hasFound = false;
    for (SwarmNode server : probes.members().servers()) {
      Optional<Map<String, Footprint>> footprints = footprints();
      if (!server.isDown() && probes.isLost(server.id()) && footprints.isPresent()) {
        evict(swarm, server.id(), footprints.get());
        hasFound = true;
      }
    }
    return hasFound;
  }

  private Optional<Map<String, Footprint>> footprints() {
    return cluster.footprints(probes.members().hasOneManager());
  }

  /** A request can wait for an election, so each change asks this again. */
  private boolean mayEvict(String id) {
    return probes.isLost(id) && footprints().isPresent();
  }

  private void evict(SwarmManager swarm, String id, Map<String, Footprint> footprints)
      throws IOException {
    SwarmNode lost = swarm.server(id);
    if (lost.isDown() || lost.availability().equals("drain") || EvictionLabels.isHidden(lost)) {
      return;
    }
    if (lost.availability().equals("active") && !pause(swarm, id)) {
      return;
    }
    List<Decision> removals =
        EvictionRule.decide(swarm.view(footprints), id, probes::isLost).stream()
            .filter(decision -> decision.action() == Decision.Action.REMOVE)
            .toList();
    for (Decision removal : removals) {
      if (mayEvict(id) && swarm.removeTask(removal.task().id())) {
        LOG.warn(
            "removed task {} of service {} from the lost server {}, so that swarm replaces it",
            removal.task().id(),
            removal.service().name(),
            lost.hostname());
      }
    }
    boolean wasPausedByOperator =
        lost.availability().equals("pause") && !EvictionLabels.isEvicted(lost);
    if (wasPausedByOperator && !removals.isEmpty()) {
      swarm.updateServer(id, spec -> EvictionLabels.recordTime(spec, clock.instant()));
    }
  }

  /** Returns whether swarm now keeps new tasks from the server. */
  private boolean pause(SwarmManager swarm, String id) {
    swarm.updateServer(
        id,
        spec -> {
          if (mayEvict(id)) {
            EvictionLabels.pause(spec, clock.instant());
          }
        });
    SwarmNode server = swarm.server(id);
    if (!EvictionLabels.isEvicted(server) || !server.availability().equals("pause")) {
      return false;
    }
    LOG.warn(
        "paused server {}, because a majority of the managers get no response from it",
        server.hostname());
    return true;
  }

  /**
   * Ends the eviction of the servers that respond again, and of those whose heartbeats swarm still
   * gets.
   */
  void releaseServers(SwarmManager swarm) {
    long now = nanoTime.getAsLong();
    ready.values().removeIf(looks -> now - looks.lastNanos() > LONGEST_GAP.toNanos());
    for (SwarmNode listed : probes.members().servers()) {
      if (EvictionLabels.isMarked(listed) || probes.isLost(listed.id())) {
        // The list of members is some seconds old.
        review(swarm, swarm.server(listed.id()));
      }
    }
  }

  private void review(SwarmManager swarm, SwarmNode server) {
    String id = server.id();
    if (EvictionLabels.isHidden(server)) {
      // Its own driver cannot tell whether the others reach it.
      if (!id.equals(probes.members().ownId()) && probes.hasReturned(id)) {
        swarm.updateServer(id, EvictionLabels::release);
      }
      return;
    }
    boolean isEvicted = EvictionLabels.isEvicted(server);
    boolean isPaused = server.availability().equals("pause");
    if (isEvicted && isPaused && probes.hasReturned(id)) {
      ready.remove(id);
      release(swarm, server);
      LOG.info("server {} responds, and is active again", server.hostname());
    } else if (isEvicted && !isPaused) {
      // An operator has changed the availability, so only the label is left to remove.
      release(swarm, server);
    } else if ((isEvicted || probes.isLost(id)) && hasOutlastedHeartbeats(swarm, server)) {
      ready.remove(id);
      swarm.updateServer(id, EvictionLabels::markHidden);
      LOG.warn(
          "swarm still hears server {}, so it is not evicted until it has responded again; a firewall may drop its ports 2377 and 7946",
          server.hostname());
    }
  }

  private static void release(SwarmManager swarm, SwarmNode server) {
    swarm.updateServer(
        server.id(),
        spec -> {
          if (spec.text("Availability").equals(server.availability())) {
            EvictionLabels.release(spec);
          }
        });
  }

  /** Whether swarm has called the server ready for longer than it would without heartbeats. */
  private boolean hasOutlastedHeartbeats(SwarmManager swarm, SwarmNode server) {
    long now = nanoTime.getAsLong();
    Ready earlier = ready.remove(server.id());
    if (!server.status().equals("ready")) {
      return false;
    }
    long first = earlier == null ? now : earlier.firstNanos();
    ready.put(server.id(), new Ready(first, now));
    Duration limit = swarm.heartbeat().multipliedBy(MISSED_HEARTBEATS).plus(HEARTBEAT_MARGIN);
    return now - first > limit.toNanos();
  }
}
