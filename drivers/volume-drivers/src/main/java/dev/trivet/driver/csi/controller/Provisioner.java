package dev.trivet.driver.csi.controller;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.services.ControllerService;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.csi.CreateVolumeRequest;
import dev.trivet.proto.csi.DeleteVolumeRequest;
import dev.trivet.proto.csi.Volume;
import dev.trivet.proto.csi.VolumeCapability;
import dev.trivet.proto.csi.VolumeCapability.AccessMode.Mode;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Creates a volume and a PersistentVolume for each new claim; Kubernetes then binds them. The claim
 * has a finalizer meanwhile, so that deleting it between the two steps leaves no volume behind.
 */
record Provisioner(KubernetesApi api, String driverName, ControllerService volumes)
    implements WorkQueue.Task {
  @Override
  public Resource resource() {
    return Resource.CLAIM;
  }

  @Override
  public String failureReason() {
    return "ProvisioningFailed";
  }

  @Override
  public boolean isNeeded(ApiObject claim) {
    return wantsVolume(claim) || claim.finalizers().contains(finalizer());
  }

  private String finalizer() {
    return driverName + "/provisioning";
  }

  /** Kubernetes sets the annotation when it is time, which may be once a pod is scheduled. */
  private boolean wantsVolume(ApiObject claim) {
    return claim.annotation("volume.kubernetes.io/storage-provisioner").equals(driverName)
        && claim.text("spec", "volumeName").isEmpty()
        && !claim.isDeleted()
        && !DataSources.needsPopulator(claim);
  }

  @Override
  public void run(ApiObject claim) {
    String name = "pvc-" + claim.uid();
    if (!claim.text("spec", "volumeName").equals(name)
        && api.get(Resource.volumePath(name)) == null) {
      if (wantsVolume(claim)) {
        provision(claim, name);
        return;
      }
      var _ = volumes.deleteVolume(DeleteVolumeRequest.newBuilder().setVolumeId(name).build());
    }
    Resource.CLAIM.setFinalizer(api, claim, finalizer(), false);
  }

  private void provision(ApiObject claim, String name) {
    ApiObject storageClass = storageClass(claim);
    CreateVolumeRequest request = request(claim, storageClass).setName(name).build();
    Resource.CLAIM.setFinalizer(api, claim, finalizer(), true);
    Volume volume = volumes.createVolume(request).getVolume();
    var _ = api.create(Resource.VOLUME.collection(), persistentVolume(claim, storageClass, volume));
    api.event(claim, Resource.CLAIM.kind, false, "ProvisioningSucceeded", "created volume " + name);
  }

  private ApiObject storageClass(ApiObject claim) {
    String legacy = claim.annotation("volume.beta.kubernetes.io/storage-class");
    String name = legacy.isEmpty() ? claim.text("spec", "storageClassName") : legacy;
    ApiObject found =
        name.isEmpty()
            ? null
            : api.get("/apis/storage.k8s.io/v1/storageclasses/" + KubernetesApi.escape(name));
    if (found == null || !found.text("provisioner").equals(driverName)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "there is no StorageClass '" + name + "' with the provisioner " + driverName);
    }
    return found;
  }

  private CreateVolumeRequest.Builder request(ApiObject claim, ApiObject storageClass) {
    if (claim.has("spec", "selector")
        || !claim.text("spec", "volumeAttributesClassName").isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a claim with a selector or a volumeAttributesClassName cannot get a new volume");
    }
    CreateVolumeRequest.Builder request =
        CreateVolumeRequest.newBuilder()
            .setCapacityRange(ClaimSizes.range(claim))
            .putAllParameters(storageClass.textMap("parameters"))
            .putParameters(ControllerService.CLAIM_NAMESPACE, claim.namespace())
            .putParameters(ControllerService.CLAIM_NAME, claim.name());
    for (String mode : claim.texts("spec", "accessModes")) {
      VolumeCapability.Builder capability = request.addVolumeCapabilitiesBuilder();
      capability.getAccessModeBuilder().setMode(accessMode(mode));
      if (claim.text("spec", "volumeMode").equals("Block")) {
        capability.setBlock(VolumeCapability.BlockVolume.getDefaultInstance());
      } else {
        capability.getMountBuilder().addAllMountFlags(storageClass.texts("mountOptions"));
      }
    }
    if (DataSources.hasSource(claim)) {
      request.setVolumeContentSource(new DataSources(api, driverName).resolve(claim));
    }
    return request;
  }

  private static Mode accessMode(String mode) {
    return switch (mode) {
      case "ReadWriteOnce" -> Mode.SINGLE_NODE_MULTI_WRITER;
      case "ReadWriteOncePod" -> Mode.SINGLE_NODE_SINGLE_WRITER;
      case "ReadWriteMany" -> Mode.MULTI_NODE_MULTI_WRITER;
      case "ReadOnlyMany" -> Mode.MULTI_NODE_READER_ONLY;
      default -> Mode.UNKNOWN;
    };
  }

  private Map<String, Object> persistentVolume(
      ApiObject claim, ApiObject storageClass, Volume volume) {
    String policy = storageClass.text("reclaimPolicy");
    // Kubelet mounts with the first mode, so a writable one must come first.
    List<String> modes =
        claim.texts("spec", "accessModes").stream()
            .sorted(Comparator.comparing("ReadOnlyMany"::equals))
            .toList();
    return Map.of(
        "metadata",
        Map.of(
            "name", volume.getVolumeId(),
            "annotations", Map.of(Reclaimer.PROVISIONED_BY, driverName),
            "finalizers", policy.equals("Delete") ? List.of(Reclaimer.FINALIZER) : List.of()),
        "spec",
        Map.ofEntries(
            Map.entry("accessModes", modes),
            Map.entry("capacity", ClaimSizes.capacity(claim, volume.getCapacityBytes())),
            Map.entry("claimRef", KubernetesApi.reference(claim, Resource.CLAIM.kind)),
            Map.entry("csi", Map.of("driver", driverName, "volumeHandle", volume.getVolumeId())),
            Map.entry("mountOptions", storageClass.texts("mountOptions")),
            Map.entry("persistentVolumeReclaimPolicy", policy),
            Map.entry("storageClassName", storageClass.name())));
  }
}
