package dev.trivet.node;

import dev.trivet.filelocks.LeaderLocks;
import dev.trivet.filelocks.LockForwarding;
import dev.trivet.lessor.Lessor;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.replicate.PendingJoins;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.server.Replica;
import dev.trivet.watch.StoreEvents;
import dev.trivet.watch.WatchHub;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A node's replica of the log, and the watches, leases and file locks that follow what it applies.
 */
public record ReplicationLayer(
    Replica replica,
    PendingJoins pendingJoins,
    StoreEvents events,
    WatchHub hub,
    Lessor lessor,
    LockForwarding locks) {

  /**
   * Starts these parts.
   *
   * @param listeners further ones, which are notified last
   */
  public static ReplicationLayer start(
      NodeContext node, StorageLayer storage, ReplicaConfig config, List<AppliedListener> listeners)
      throws IOException {
    StoreEvents events = new StoreEvents(storage.store());
    WatchHub hub = node.own(new WatchHub(events));
    Lessor lessor = node.own(new Lessor(storage.store(), storage.channels()));
    List<AppliedListener> all = new ArrayList<>(List.of(hub, lessor, storage.fetcher()));
    all.addAll(listeners);
    PendingJoins pendingJoins = new PendingJoins();
    ReplicaObservers observers =
        new ReplicaObservers(all, storage.channels()::update, node.onFatal());
    Replica replica =
        node.own(
            Replica.start(
                config,
                storage.state(),
                storage.channels(),
                pendingJoins,
                observers,
                node.runner()));
    // A node that does not lead can do nothing about a cluster that does not respond, and the
    // verdict has other findings for that. A leader has a quorum, or it would step down.
    node.runner().excuseUnavailabilityWhile(() -> !replica.leadership().isSelf());
    hub.start(node.onFatal());
    lessor.start(replica, node.runner());
    LeaderLocks locks = new LeaderLocks(replica, storage.store(), System::nanoTime);
    node.own(node.runner().start(locks.newSweep()));
    return new ReplicationLayer(
        replica,
        pendingJoins,
        events,
        hub,
        lessor,
        new LockForwarding(replica, locks, storage.channels()));
  }
}
