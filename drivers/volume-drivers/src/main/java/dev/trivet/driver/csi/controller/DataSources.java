package dev.trivet.driver.csi.controller;

import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.csi.VolumeContentSource;
import org.jspecify.annotations.Nullable;

/**
 * Finds the volume or snapshot that a claim is to be a copy of. A user can name any
 * PersistentVolume or snapshot content, so only one that refers back to the user's object counts.
 */
record DataSources(KubernetesApi api, String driverName) {
  private static final String SNAPSHOT_GROUP = "snapshot.storage.k8s.io";
  private static final String SNAPSHOT_API = "/apis/" + SNAPSHOT_GROUP + "/v1";

  static boolean hasSource(ApiObject claim) {
    return source(claim).has("kind");
  }

  /** Whether the source is of a kind for which another controller provides the volume. */
  static boolean needsPopulator(ApiObject claim) {
    return hasSource(claim) && !isClaim(source(claim)) && !isSnapshot(source(claim));
  }

  private static ApiObject source(ApiObject claim) {
    return claim.object(
        "spec", claim.has("spec", "dataSourceRef") ? "dataSourceRef" : "dataSource");
  }

  private static boolean isClaim(ApiObject source) {
    return source.text("apiGroup").isEmpty() && source.text("kind").equals(Resource.CLAIM.kind);
  }

  private static boolean isSnapshot(ApiObject source) {
    return source.text("apiGroup").equals(SNAPSHOT_GROUP)
        && source.text("kind").equals("VolumeSnapshot");
  }

  VolumeContentSource resolve(ApiObject claim) {
    ApiObject source = source(claim);
    String namespace = claim.namespace();
    if (!source.text("namespace").isEmpty() && !source.text("namespace").equals(namespace)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the data source must be in the claim's namespace");
    }
    VolumeContentSource.Builder content = VolumeContentSource.newBuilder();
    if (isClaim(source)) {
      content.getVolumeBuilder().setVolumeId(volumeId(namespace, source.text("name")));
    } else {
      content.getSnapshotBuilder().setSnapshotId(snapshotId(namespace, source.text("name")));
    }
    return content.build();
  }

  private String volumeId(String namespace, String name) {
    ApiObject claim = api.get(Resource.CLAIM.path(namespace, name));
    if (claim == null) {
      throw ErrorCode.VOLUME_NOT_FOUND.exception("the source claim " + name + " does not exist");
    }
    ApiObject volume = boundVolume(claim);
    if (volume == null) {
      throw ErrorCode.VOLUME_NOT_FOUND.exception(
          "the source claim " + name + " is not bound to a volume of " + driverName);
    }
    return volume.text("spec", "csi", "volumeHandle");
  }

  /** Null unless the claim is bound to a PersistentVolume of this driver. */
  @Nullable ApiObject boundVolume(ApiObject claim) {
    String name = claim.text("spec", "volumeName");
    ApiObject volume = name.isEmpty() ? null : api.get(Resource.volumePath(name));
    return volume != null
            && volume.text("spec", "claimRef", "uid").equals(claim.uid())
            && volume.text("spec", "csi", "driver").equals(driverName)
        ? volume
        : null;
  }

  private String snapshotId(String namespace, String name) {
    ApiObject snapshot =
        api.get(
            SNAPSHOT_API
                + "/namespaces/"
                + namespace
                + "/volumesnapshots/"
                + KubernetesApi.escape(name));
    if (snapshot == null || !snapshot.text("status", "readyToUse").equals("true")) {
      throw ErrorCode.SNAPSHOT_NOT_FOUND.exception(
          "the VolumeSnapshot " + name + " does not exist or is not ready");
    }
    String bound = snapshot.text("status", "boundVolumeSnapshotContentName");
    ApiObject content =
        api.get(SNAPSHOT_API + "/volumesnapshotcontents/" + KubernetesApi.escape(bound));
    if (content == null
        || !content.text("spec", "volumeSnapshotRef", "uid").equals(snapshot.uid())
        || !content.text("spec", "driver").equals(driverName)) {
      throw ErrorCode.SNAPSHOT_NOT_FOUND.exception(
          "the VolumeSnapshot " + name + " is not bound to a snapshot of " + driverName);
    }
    return content.text("status", "snapshotHandle");
  }
}
