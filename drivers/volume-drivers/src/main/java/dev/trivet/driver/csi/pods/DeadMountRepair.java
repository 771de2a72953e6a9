package dev.trivet.driver.csi.pods;

import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.kubernetes.Reconciler;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Deletes this server's pods whose mounts are dead. A restarted container would get the same mount;
 * only a new pod gets a new one.
 */
public final class DeadMountRepair implements Reconciler {
  private final KubernetesApi api;
  private final String server;
  private final Supplier<Set<String>> podsOnDeadMounts;

  /** Those of them for which nothing is left to do. */
  private final Set<String> handled = new HashSet<>();

  /** Takes a supplier of the pods' UIDs. */
  public DeadMountRepair(KubernetesApi api, String server, Supplier<Set<String>> podsOnDeadMounts) {
    this.api = api;
    this.server = server;
    this.podsOnDeadMounts = podsOnDeadMounts;
  }

  @Override
  public void reconcile() {
    Set<String> dead = podsOnDeadMounts.get();
    handled.retainAll(dead);
    if (handled.containsAll(dead)) {
      return;
    }
    Attempts.forEach(
        Pod.on(api, server),
        pod -> {
          String uid = pod.object().uid();
          if (dead.contains(uid) && !handled.contains(uid) && !pod.object().isDeleted()) {
            replace(pod);
            handled.add(uid);
          }
        });
    handled.addAll(dead);
  }

  private static void replace(Pod pod) {
    if (pod.controllerKind().isEmpty()) {
      pod.warn("DeadMount", "its Trivet mount is dead; delete the pod and create it again");
    } else {
      pod.delete("DeadMount");
      pod.warn("DeadMount", "deleted, because its Trivet mount is dead");
    }
  }
}
