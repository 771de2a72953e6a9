package dev.trivet.driver.docker.failover;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.moves.SwarmView;
import dev.trivet.proto.services.Footprint;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;

/** The requests of an eviction to its swarm. Each can wait for an election, or fail. */
interface SwarmManager {
  SwarmNode server(String id);

  SwarmView view(Map<String, Footprint> footprints);

  /** At which servers report to the swarm's leader. */
  Duration heartbeat();

  /** Calls {@code change} with the server's spec, just before it writes that. */
  void updateServer(String id, Consumer<Json> change);

  /** Returns false if the task was gone already. */
  boolean removeTask(String id) throws IOException;
}
