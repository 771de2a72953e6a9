package dev.trivet.replicate.server;

import dev.trivet.peer.PeerNetwork;
import dev.trivet.replicate.PendingJoins;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Store;
import java.io.IOException;
import org.apache.ratis.server.RaftServer;

/** The parts of {@link Replica} that tests in other packages need. */
public final class Replicas {
  private Replicas() {}

  public static Replica start(
      ReplicaConfig config,
      Store store,
      PeerNetwork peers,
      PendingJoins joins,
      ReplicaObservers observers,
      ReplicaTimings timings)
      throws IOException {
    return Replica.start(
        config, new StateMachine(store, _ -> false), peers, joins, observers, timings);
  }

  public static RaftServer.Division division(Replica replica) {
    return replica.division();
  }
}
