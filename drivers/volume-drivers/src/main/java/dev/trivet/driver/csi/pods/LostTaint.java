package dev.trivet.driver.csi.pods;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Keeps new pods off a lost server, which Kubernetes still takes for ready for most of a minute.
 */
final class LostTaint {
  private static final String KEY = "trivet.dev/lost";
  private static final String EFFECT = "NoSchedule";

  private LostTaint() {}

  /**
   * Adds or removes the taint. Fails if the Node changes meanwhile, so that no other taint is lost.
   */
  static void set(KubernetesApi api, String server, boolean isLost) {
    String path = "/api/v1/nodes/" + KubernetesApi.escape(server);
    ApiObject node = api.get(path);
    if (node == null) {
      return;
    }
    List<ApiObject> others = new ArrayList<>(node.objects("spec", "taints"));
    boolean wasLost = others.removeIf(taint -> taint.text("key").equals(KEY));
    if (wasLost == isLost) {
      return;
    }
    List<Object> taints = new ArrayList<>(others);
    if (isLost) {
      taints.add(Map.of("key", KEY, "effect", EFFECT));
    }
    var _ =
        api.patch(
            path,
            Map.of(
                "metadata",
                Map.of("resourceVersion", node.resourceVersion()),
                "spec",
                Map.of("taints", taints)));
  }
}
