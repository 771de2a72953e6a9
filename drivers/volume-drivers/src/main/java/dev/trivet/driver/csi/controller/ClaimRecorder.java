package dev.trivet.driver.csi.controller;

import com.google.common.hash.Hashing;
import dev.trivet.client.Volumes;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.volumes.VolumeClaim;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Stores each PersistentVolume's claim in its volume, where it outlives Kubernetes. An annotation
 * has the checksum of what was stored.
 */
public record ClaimRecorder(KubernetesApi api, String driverName, Volumes volumes)
    implements WorkQueue.Task {
  private static final String RECORDED = "trivet.dev/recorded-claim";

  @Override
  public Resource resource() {
    return Resource.VOLUME;
  }

  @Override
  public String failureReason() {
    return "ClaimNotRecorded";
  }

  @Override
  public boolean isNeeded(ApiObject volume) {
    VolumeClaim claim = claimOf(volume);
    boolean isRetained = claim.getIsReleased() && !claim.getDeletesVolume();
    return claim.getDriver().equals(driverName)
        && !claim.getName().isEmpty()
        && (isRetained || volume.text("status", "phase").equals("Bound"))
        && !volume.annotation(RECORDED).equals(checksum(volume));
  }

  @Override
  public void run(ApiObject volume) {
    String name = volume.text("spec", "csi", "volumeHandle");
    var _ =
        volumes.update(UpdateVolume.newBuilder().setName(name).setClaim(claimOf(volume)).build());
    var _ =
        api.patch(
            Resource.VOLUME.path(volume),
            Map.of("metadata", Map.of("annotations", Map.of(RECORDED, checksum(volume)))));
  }

  private VolumeClaim claimOf(ApiObject volume) {
    ApiObject spec = volume.object("spec");
    return VolumeClaim.newBuilder()
        .setNamespace(spec.text("claimRef", "namespace"))
        .setName(spec.text("claimRef", "name"))
        .setDriver(spec.text("csi", "driver"))
        .setStorageClass(spec.text("storageClassName"))
        .addAllAccessModes(spec.texts("accessModes"))
        .addAllMountOptions(spec.texts("mountOptions"))
        .setCapacity(spec.text("capacity", "storage"))
        .setDeletesVolume(
            spec.text("persistentVolumeReclaimPolicy").equals("Delete")
                && volume.annotation(Reclaimer.PROVISIONED_BY).equals(driverName))
        .setIsReleased(volume.text("status", "phase").equals("Released"))
        .build();
  }

  /** Includes the UID, because a copy of the object may refer to another volume. */
  private String checksum(ApiObject volume) {
    return Hashing.farmHashFingerprint64()
        .newHasher()
        .putString(volume.uid(), StandardCharsets.UTF_8)
        .putBytes(claimOf(volume).toByteArray())
        .hash()
        .toString();
  }
}
