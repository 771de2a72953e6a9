package dev.trivet.driver.csi.controller;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.kubernetes.Quantities;
import dev.trivet.driver.csi.services.ControllerService;
import dev.trivet.proto.csi.ControllerExpandVolumeRequest;
import java.util.Map;

/** Expands the volume of a claim that asks for more than it has. The claim is updated last. */
record Resizer(KubernetesApi api, String driverName, ControllerService volumes)
    implements WorkQueue.Task {
  @Override
  public Resource resource() {
    return Resource.CLAIM;
  }

  @Override
  public String failureReason() {
    return "VolumeResizeFailed";
  }

  @Override
  public boolean isNeeded(ApiObject claim) {
    long requested = Quantities.bytes(ClaimSizes.requested(claim));
    return claim.text("status", "phase").equals("Bound")
        && (requested < 0
            || requested > Quantities.bytes(claim.text("status", "capacity", "storage")));
  }

  @Override
  public void run(ApiObject claim) {
    ApiObject volume = new DataSources(api, driverName).boundVolume(claim);
    if (volume == null) {
      return;
    }
    ControllerExpandVolumeRequest request =
        ControllerExpandVolumeRequest.newBuilder()
            .setVolumeId(volume.text("spec", "csi", "volumeHandle"))
            .setCapacityRange(ClaimSizes.range(claim))
            .build();
    Map<String, String> capacity =
        ClaimSizes.capacity(claim, volumes.expandVolume(request).getCapacityBytes());
    var _ = api.patch(Resource.VOLUME.path(volume), patch(volume, "spec", capacity));
    var _ = api.patch(Resource.CLAIM.path(claim) + "/status", patch(claim, "status", capacity));
    api.event(
        claim,
        Resource.CLAIM.kind,
        false,
        "VolumeResizeSuccessful",
        "expanded volume " + request.getVolumeId() + " to " + capacity.get("storage"));
  }

  private static Map<String, Object> patch(
      ApiObject object, String part, Map<String, String> capacity) {
    return Map.of(
        "metadata",
        Map.of("resourceVersion", object.resourceVersion()),
        part,
        Map.of("capacity", capacity));
  }
}
