package dev.trivet.driver.csi.pods;

import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.errors.ErrorCode;
import java.util.Set;
import java.util.TreeSet;

/**
 * Keeps a pod from sharing a mount with the one that it replaces. After a forced deletion, kubelet
 * may let the old pod run for its whole grace period.
 */
public record DeletedPods(KubernetesApi api, String server) {
  /**
   * Checks the pods that have a volume on this server.
   *
   * @throws dev.trivet.errors.TrivetException VOLUME_IN_USE if Kubernetes takes one of them for
   *     gone, or does not respond
   */
  public void requireNone(Set<String> podUids) {
    if (podUids.isEmpty()) {
      return;
    }
    Set<String> gone = new TreeSet<>(podUids);
    try {
      Pod.on(api, server).stream()
          .filter(pod -> !pod.isForceDeleted())
          .forEach(pod -> gone.remove(pod.object().uid()));
    } catch (ApiException e) {
      throw ErrorCode.VOLUME_IN_USE.exception(
          "failed to check the other pods that have the volume: " + e.getMessage(), e);
    }
    if (!gone.isEmpty()) {
      throw ErrorCode.VOLUME_IN_USE.exception(
          "waiting for kubelet to stop the deleted pods that still have the volume: " + gone);
    }
  }
}
