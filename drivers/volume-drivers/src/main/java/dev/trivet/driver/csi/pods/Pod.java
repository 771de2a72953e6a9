package dev.trivet.driver.csi.pods;

import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A pod that has been given a server. */
public record Pod(KubernetesApi api, ApiObject object) {
  private static final Logger LOG = LoggerFactory.getLogger(Pod.class);
  private static final String DISRUPTED = "DisruptionTarget";

  /** A missing permission or an admission policy must not keep a pod from being replaced. */
  private static final Set<Integer> PERMANENT_REJECTIONS = Set.of(400, 403, 422);

  /** The pods of a server that have not finished. */
  public static List<Pod> on(KubernetesApi api, String server) {
    return api
        .list("/api/v1/pods?fieldSelector=" + KubernetesApi.escape("spec.nodeName=" + server))
        .stream()
        .filter(pod -> !Set.of("Succeeded", "Failed").contains(pod.text("status", "phase")))
        .map(pod -> new Pod(api, pod))
        .toList();
  }

  /** The kind of object that would replace it; empty if there is none. */
  public String controllerKind() {
    return object.objects("metadata", "ownerReferences").stream()
        .filter(owner -> owner.text("controller").equals("true"))
        .map(owner -> owner.text("kind"))
        .findFirst()
        .orElse("");
  }

  /** Whether it asks Kubernetes never to evict it from an unreachable server. */
  public boolean toleratesLossForever() {
    // Kubernetes uses the first toleration that matches.
    return object.objects("spec", "tolerations").stream()
        .filter(each -> Set.of("", "node.kubernetes.io/unreachable").contains(each.text("key")))
        .filter(each -> Set.of("", "NoExecute").contains(each.text("effect")))
        .filter(each -> each.text("value").isEmpty())
        .limit(1)
        .anyMatch(each -> !each.has("tolerationSeconds"));
  }

  /** Has kubelet stop it. */
  public void delete(String reason) {
    markDisrupted(reason);
    api.delete(path(), Map.of("preconditions", Map.of("uid", object.uid())));
  }

  /** Removes it without waiting for kubelet. */
  public void forceDelete(String reason) {
    markDisrupted(reason);
    api.delete(
        path(), Map.of("preconditions", Map.of("uid", object.uid()), "gracePeriodSeconds", 0));
    if (!object.finalizers().isEmpty()) {
      // A Job may wait for this phase before it replaces its pod, and no kubelet will report it.
      patchStatus(Map.of("phase", "Failed"));
    }
  }

  /** Sets the condition of Kubernetes' own evictions, which a Job's failure policy can match. */
  private void markDisrupted(String reason) {
    String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    Map<String, String> condition =
        Map.of("type", DISRUPTED, "status", "True", "reason", reason, "lastTransitionTime", now);
    patchStatus(Map.of("conditions", List.of(condition)));
  }

  public boolean isDisruptedFor(String reason) {
    return object.objects("status", "conditions").stream()
        .anyMatch(
            each -> each.text("type").equals(DISRUPTED) && each.text("reason").equals(reason));
  }

  /** The UID keeps the patch from a replacement with the same name. */
  private void patchStatus(Map<String, ?> status) {
    try {
      api.strategicPatch(
          path() + "/status", Map.of("metadata", Map.of("uid", object.uid()), "status", status));
    } catch (ApiException e) {
      if (!PERMANENT_REJECTIONS.contains(e.status())) {
        throw e;
      }
      LOG.warn("failed to set a pod's status: {}", e.getMessage());
    }
  }

  /** Whether only finalizers keep it. */
  public boolean isForceDeleted() {
    return object.text("metadata", "deletionGracePeriodSeconds").equals("0");
  }

  /** Logs a warning, and records it as an event. */
  public void warn(String reason, String message) {
    LOG.warn("pod {}/{}: {}", object.namespace(), object.name(), message);
    api.event(object, "Pod", true, reason, message);
  }

  private String path() {
    return "/api/v1/namespaces/"
        + object.namespace()
        + "/pods/"
        + KubernetesApi.escape(object.name());
  }
}
