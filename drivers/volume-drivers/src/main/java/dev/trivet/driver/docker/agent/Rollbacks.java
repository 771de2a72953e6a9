package dev.trivet.driver.docker.agent;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.swarm.RollbackTarget;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Completes each rollback that has reached the stand-in of a {@link RollbackTarget}. */
final class Rollbacks {
  private static final Logger LOG = LoggerFactory.getLogger(Rollbacks.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final LostServers swarm;

  Rollbacks(LostServers swarm) {
    this.swarm = swarm;
  }

  /**
   * Returns the time until the next call.
   *
   * @throws IOException if swarm has rejected a spec, after the other rollbacks
   */
  Duration completeAll() throws IOException {
    IOException failure = null;
    for (Service service : labelled()) {
      try {
        RollbackTarget.requested(service).ifPresent(spec -> complete(service, spec));
      } catch (TrivetException e) {
        failure = new IOException("cannot roll " + service.name() + " back: " + e.getMessage(), e);
      }
    }
    if (failure != null) {
      throw failure;
    }
    return INTERVAL;
  }

  private List<Service> labelled() {
    try {
      return swarm.isManager()
          ? swarm.docker().swarm().services(Daemon.filter("label", RollbackTarget.LABEL))
          : List.of();
    } catch (TrivetException _) {
      // A swarm without a leader takes no rollback either.
      return List.of();
    }
  }

  private void complete(Service service, Json spec) {
    RollbackTarget.complete(swarm.docker().swarm(), service, spec);
    LOG.info("service {} was rolled back, and returns to its previous settings", service.name());
  }
}
