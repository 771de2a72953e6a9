package dev.trivet.driver.csi.controller;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.services.ControllerService;
import dev.trivet.proto.csi.DeleteVolumeRequest;
import java.util.Map;

/**
 * Deletes provisioned volumes whose claim is gone and whose reclaim policy is Delete. A finalizer
 * keeps such a PersistentVolume until then, even if it is deleted before its claim.
 */
public record Reclaimer(KubernetesApi api, String driverName, ControllerService volumes)
    implements WorkQueue.Task {
  public static final String PROVISIONED_BY = "pv.kubernetes.io/provisioned-by";
  public static final String FINALIZER = "external-provisioner.volume.kubernetes.io/finalizer";

  private enum Step {
    NONE,
    ADD_FINALIZER,
    REMOVE_FINALIZER,
    DELETE
  }

  @Override
  public Resource resource() {
    return Resource.VOLUME;
  }

  @Override
  public String failureReason() {
    return "VolumeFailedDelete";
  }

  @Override
  public boolean isNeeded(ApiObject volume) {
    return next(volume) != Step.NONE;
  }

  private Step next(ApiObject volume) {
    boolean hasFinalizer = volume.finalizers().contains(FINALIZER);
    if (!volume.annotation(PROVISIONED_BY).equals(driverName)
        || !volume.text("spec", "csi", "driver").equals(driverName)
        || (volume.isDeleted() && !hasFinalizer)) {
      return Step.NONE;
    }
    // An administrator clears the claim's UID to bind the volume again; the phase follows later.
    if (!volume.text("spec", "persistentVolumeReclaimPolicy").equals("Delete")
        || volume.text("spec", "claimRef", "uid").isEmpty()) {
      return hasFinalizer ? Step.REMOVE_FINALIZER : Step.NONE;
    }
    if (volume.text("status", "phase").equals("Released")) {
      return Step.DELETE;
    }
    return hasFinalizer ? Step.NONE : Step.ADD_FINALIZER;
  }

  @Override
  public void run(ApiObject volume) {
    switch (next(volume)) {
      case NONE -> {}
      case ADD_FINALIZER -> Resource.VOLUME.setFinalizer(api, volume, FINALIZER, true);
      case REMOVE_FINALIZER -> Resource.VOLUME.setFinalizer(api, volume, FINALIZER, false);
      case DELETE -> delete(volume);
    }
  }

  private void delete(ApiObject volume) {
    String id = volume.text("spec", "csi", "volumeHandle");
    var _ = volumes.deleteVolume(DeleteVolumeRequest.newBuilder().setVolumeId(id).build());
    Resource.VOLUME.setFinalizer(api, volume, FINALIZER, false);
    api.delete(Resource.VOLUME.path(volume), Map.of("preconditions", Map.of("uid", volume.uid())));
  }
}
