package dev.trivet.csi.pods;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.csi.kubernetes.ApiObject;
import dev.trivet.csi.kubernetes.KubernetesApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A pod that has been given a server. */
record Pod(KubernetesApi api, ApiObject object) {
  private static final Logger LOG = LoggerFactory.getLogger(Pod.class);

  /** The pods of a server that have not finished. */
  static List<Pod> on(KubernetesApi api, String server) {
    return api
        .list("/api/v1/pods?fieldSelector=" + KubernetesApi.escape("spec.nodeName=" + server))
        .stream()
        .filter(pod -> !Set.of("Succeeded", "Failed").contains(pod.text("status", "phase")))
        .map(pod -> new Pod(api, pod))
        .toList();
  }

  /** The kind of object that would replace it; empty if there is none. */
  String controllerKind() {
    return object.objects("metadata", "ownerReferences").stream()
        .filter(owner -> owner.text("controller").equals("true"))
        .map(owner -> owner.text("kind"))
        .findFirst()
        .orElse("");
  }

  /** The CSI source of each of its claims; an empty object for a claim that has none. */
  List<ApiObject> claimSources() {
    List<ApiObject> sources = new ArrayList<>();
    for (ApiObject volume : object.objects("spec", "volumes")) {
      String name =
          volume.has("ephemeral")
              ? object.name() + "-" + volume.text("name")
              : volume.text("persistentVolumeClaim", "claimName");
      if (!name.isEmpty()) {
        ApiObject claim = api.get(path("persistentvolumeclaims", name));
        String bound = claim == null ? "" : claim.text("spec", "volumeName");
        ApiObject found =
            bound.isEmpty()
                ? null
                : api.get("/api/v1/persistentvolumes/" + KubernetesApi.escape(bound));
        sources.add(found == null ? ApiObject.parse("{}") : found.object("spec", "csi"));
      }
    }
    return sources;
  }

  /** Has kubelet stop it. */
  void delete() {
    api.delete(path("pods", object.name()), Map.of("preconditions", Map.of("uid", object.uid())));
  }

  /** Removes it without waiting for kubelet. */
  void forceDelete() {
    api.delete(
        path("pods", object.name()),
        Map.of("preconditions", Map.of("uid", object.uid()), "gracePeriodSeconds", 0));
  }

  /** Whether only finalizers keep it. */
  boolean isForceDeleted() {
    return object.text("metadata", "deletionGracePeriodSeconds").equals("0");
  }

  /** Logs a warning, and records it as an event. */
  void warn(String reason, String message) {
    LOG.warn(getMarker("Pod.warning"), "pod {}/{}: {}", object.namespace(), object.name(), message);
    api.event(object, "Pod", true, reason, message);
  }

  private String path(String resource, String name) {
    return "/api/v1/namespaces/"
        + object.namespace()
        + "/"
        + resource
        + "/"
        + KubernetesApi.escape(name);
  }
}
