package dev.trivet.driver.csi.pods;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.docker.DriverCore;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The storage that a pod uses.
 *
 * @param names of this driver's volumes
 * @param hasOthers whether it has storage that Trivet cannot fence and another server could reach
 */
record PodVolumes(Set<String> names, boolean hasOthers) {
  /** The kinds of volume that a replacement on another server cannot share with the old pod. */
  private static final Set<String> LOCAL_KINDS =
      Set.of(
          "configMap",
          "downwardAPI",
          "emptyDir",
          "gitRepo",
          "hostPath",
          "image",
          "projected",
          "secret");

  static PodVolumes of(Pod pod, String driverName) {
    Set<String> claims = new LinkedHashSet<>();
    boolean hasOthers = false;
    for (ApiObject volume : pod.object().objects("spec", "volumes")) {
      if (volume.has("ephemeral")) {
        claims.add(pod.object().name() + "-" + volume.text("name"));
      } else if (volume.has("persistentVolumeClaim")) {
        claims.add(volume.text("persistentVolumeClaim", "claimName"));
      } else {
        hasOthers |= LOCAL_KINDS.stream().noneMatch(volume::has);
      }
    }
    Set<String> names = new LinkedHashSet<>();
    for (String claim : claims) {
      ApiObject bound = boundVolume(pod, claim);
      if (bound == null) {
        // The pod can start nowhere, and it may name thousands of such claims.
        return new PodVolumes(names, true);
      }
      String name = bound.text("spec", "csi", "volumeHandle");
      if (bound.text("spec", "csi", "driver").equals(driverName) && DriverCore.isVolumeName(name)) {
        names.add(name);
      } else {
        hasOthers = true;
      }
    }
    return new PodVolumes(names, hasOthers);
  }

  private static @Nullable ApiObject boundVolume(Pod pod, String claimName) {
    String claims = "namespaces/" + pod.object().namespace() + "/persistentvolumeclaims";
    ApiObject claim = find(pod.api(), claims, claimName);
    return claim == null
        ? null
        : find(pod.api(), "persistentvolumes", claim.text("spec", "volumeName"));
  }

  private static @Nullable ApiObject find(KubernetesApi api, String collection, String name) {
    return KubernetesApi.isName(name) ? api.get("/api/v1/" + collection + "/" + name) : null;
  }
}
