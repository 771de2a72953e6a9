package dev.trivet.driver.csi.controller;

import dev.trivet.client.TrivetClient;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.kubernetes.LeaderElection;
import dev.trivet.driver.csi.kubernetes.Reconciler;
import dev.trivet.driver.csi.kubernetes.Reconcilers;
import dev.trivet.driver.csi.pods.DeadMountRepair;
import dev.trivet.driver.csi.pods.Failover;
import dev.trivet.driver.csi.pods.Fence;
import dev.trivet.driver.csi.pods.Heartbeats;
import dev.trivet.driver.csi.services.ControllerService;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Selects the reconcilers that a driver runs, always or as the leader.
 *
 * @param podsOnDeadMounts the UIDs of this server's pods that have a dead mount
 */
public record KubernetesController(
    ControllerSettings settings,
    String driverName,
    String nodeId,
    TrivetClient client,
    ControllerService volumes,
    Supplier<Set<String>> podsOnDeadMounts) {
  /** Runs the controller until the result is closed. */
  public Reconcilers start() {
    KubernetesApi api = settings.api();
    // A server has one active driver, so the next one there continues to lead without a delay.
    LeaderElection.Candidate candidate =
        new LeaderElection.Candidate(settings.namespace(), driverName, nodeId);
    Heartbeats heartbeats = new Heartbeats(nodeId, System::nanoTime);
    List<Reconciler> all = new ArrayList<>(nodeReconcilers(heartbeats));
    all.add(
        new LeaderElection(api, candidate, () -> leaderReconcilers(heartbeats), System::nanoTime));
    return Reconcilers.start(all, () -> true);
  }

  private List<Reconciler> nodeReconcilers(Heartbeats heartbeats) {
    Reconciler repair = new DeadMountRepair(settings.api(), nodeId, podsOnDeadMounts);
    return settings.failsOver()
        ? List.of(repair, heartbeats.watch(settings.api()))
        : List.of(repair);
  }

  private List<Reconciler> leaderReconcilers(Heartbeats heartbeats) {
    KubernetesApi api = settings.api();
    List<Reconciler> all = new ArrayList<>();
    if (settings.failsOver()) {
      all.add(
          new Failover(
              api,
              driverName,
              heartbeats,
              client.volumes()::get,
              new Fence(client)::endLapsedSession));
    }
    all.add(WorkQueue.start(api, new ClaimRecorder(api, driverName, client.volumes())));
    if (settings.managesStorage()) {
      all.add(WorkQueue.start(api, new Provisioner(api, driverName, volumes)));
      all.add(WorkQueue.start(api, new Resizer(api, driverName, volumes)));
      all.add(WorkQueue.start(api, new Reclaimer(api, driverName, volumes)));
    }
    return all;
  }
}
