package dev.trivet.driver.docker.failover;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.moves.SwarmView;
import dev.trivet.proto.services.Footprint;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** This server's swarm manager, for one round of work. Confined to one thread. */
final class LocalManager implements SwarmManager, AutoCloseable {
  private static final Duration DEFAULT_HEARTBEAT = Duration.ofSeconds(5);

  private final SwarmApi swarm;

  /** Null until the first removal. */
  private @Nullable SwarmControl control;

  LocalManager(LostServers servers) {
    this.swarm = servers.docker().swarm();
  }

  @Override
  public SwarmNode server(String id) {
    return swarm.node(id);
  }

  @Override
  public SwarmView view(Map<String, Footprint> footprints) {
    return SwarmView.read(swarm, footprints);
  }

  @Override
  public Duration heartbeat() {
    Duration set = swarm.settings().heartbeat();
    return set.isZero() ? DEFAULT_HEARTBEAT : set;
  }

  @Override
  public void updateServer(String id, Consumer<Json> change) {
    swarm.updateNode(id, change);
  }

  @Override
  public boolean removeTask(String id) throws IOException {
    if (control == null) {
      control = new SwarmControl(SwarmControl.SOCKET);
    }
    return control.removeTask(id);
  }

  @Override
  public void close() {
    if (control != null) {
      control.close();
    }
  }
}
