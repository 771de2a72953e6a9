package dev.trivet.driver.csi.controller;

import com.google.common.collect.ImmutableMap;
import com.google.gson.GsonBuilder;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeClaim;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Turns what {@link ClaimRecorder} has stored back into Kubernetes objects. */
public final class ClaimManifests {
  private final VolumeRecord volume;
  private final VolumeClaim claim;
  private final String name;

  private ClaimManifests(VolumeRecord volume) {
    this.volume = volume;
    this.claim = volume.getClaim().getDriver().isEmpty() ? withDefaults(volume) : volume.getClaim();
    this.name =
        KubernetesApi.isName(volume.getName())
            ? volume.getName()
            : "trivet-volume-" + volume.getId();
  }

  /**
   * Returns a List with a PersistentVolume for each volume, reserved for its claim.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if a volume has no claim, or two
   *     have the same
   */
  public static String json(List<VolumeRecord> volumes, boolean includesClaims) {
    Map<String, String> byClaim = new HashMap<>();
    List<Object> items = new ArrayList<>();
    for (VolumeRecord volume : volumes) {
      if (!volume.hasClaim()) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "volume " + volume.getName() + " has no Kubernetes claim");
      }
      String claim = volume.getClaim().getNamespace() + "/" + volume.getClaim().getName();
      String other = byClaim.put(claim, volume.getName());
      if (other != null) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "volumes %s and %s both have the claim %s: name the volumes to use"
                .formatted(other, volume.getName(), claim));
      }
      ClaimManifests manifests = new ClaimManifests(volume);
      items.add(manifests.persistentVolume());
      if (includesClaims) {
        items.add(manifests.persistentVolumeClaim());
      }
    }
    return new GsonBuilder()
        .setPrettyPrinting()
        .create()
        .toJson(ImmutableMap.of("apiVersion", "v1", "kind", "List", "items", items));
  }

  /** Completes a claim whose PersistentVolume no controller has seen, with the chart's defaults. */
  private static VolumeClaim withDefaults(VolumeRecord volume) {
    return volume.getClaim().toBuilder()
        .setDriver("csi.trivet.dev")
        .setStorageClass("trivet")
        .addAccessModes(volume.getShared() ? "ReadWriteMany" : "ReadWriteOnce")
        .setCapacity(Long.toString(Math.max(1, volume.getQuotaBytes())))
        .build();
  }

  private Map<String, Object> persistentVolume() {
    boolean deletes = claim.getDeletesVolume();
    return object(
        Resource.VOLUME,
        ImmutableMap.of(
            "name",
            name,
            "annotations",
            deletes ? Map.of(Reclaimer.PROVISIONED_BY, claim.getDriver()) : Map.of()),
        commonSpec()
            .put("capacity", Map.of("storage", claim.getCapacity()))
            .put("claimRef", claimName())
            .put(
                "csi",
                ImmutableMap.of("driver", claim.getDriver(), "volumeHandle", volume.getName()))
            .put("mountOptions", List.copyOf(claim.getMountOptionsList()))
            .put("persistentVolumeReclaimPolicy", deletes ? "Delete" : "Retain"));
  }

  /** It names its PersistentVolume, so that it can never get a new, empty one. */
  private Map<String, Object> persistentVolumeClaim() {
    return object(
        Resource.CLAIM,
        claimName(),
        commonSpec()
            .put("resources", Map.of("requests", Map.of("storage", claim.getCapacity())))
            .put("volumeName", name));
  }

  private Map<String, Object> claimName() {
    return ImmutableMap.of("namespace", claim.getNamespace(), "name", claim.getName());
  }

  private ImmutableMap.Builder<String, Object> commonSpec() {
    return ImmutableMap.<String, Object>builder()
        .put("storageClassName", claim.getStorageClass())
        .put("accessModes", List.copyOf(claim.getAccessModesList()));
  }

  private static Map<String, Object> object(
      Resource resource, Map<String, Object> metadata, ImmutableMap.Builder<String, Object> spec) {
    return ImmutableMap.of(
        "apiVersion",
        "v1",
        "kind",
        resource.kind,
        "metadata",
        metadata,
        "spec",
        spec.buildOrThrow());
  }
}
