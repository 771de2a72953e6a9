package dev.trivet.driver.csi.services;

import dev.trivet.client.Volumes;
import dev.trivet.driver.docker.DriverOptions;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.csi.CapacityRange;
import dev.trivet.proto.csi.CreateVolumeRequest;
import dev.trivet.proto.csi.VolumeContentSource;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeClaim;

/**
 * A valid request for a volume.
 *
 * @param source the VOLUME or VOLUME@SNAPSHOT to clone; empty for none
 */
record WantedVolume(
    String name,
    CapacityRange range,
    boolean isShared,
    String source,
    DriverOptions options,
    VolumeClaim claim) {
  static WantedVolume of(CreateVolumeRequest request) {
    String name = Arguments.storedName("", request.getName());
    boolean needsSharing = Arguments.needsSharing(request.getVolumeCapabilitiesList());
    DriverOptions options = Arguments.options(request.getParametersMap());
    if (Arguments.quotaBytes(request.getCapacityRange()) != 0 && options.quotaBytes() != 0) {
      throw Arguments.invalid(
          "the requested storage sets the quota; remove the parameter quota or size");
    }
    if (needsSharing && Boolean.FALSE.equals(options.shared())) {
      throw Arguments.invalid(
          "the access mode needs a shared volume, but the parameter shared is false");
    }
    if (request.getModifiableParametersCount() > 0) {
      throw Arguments.invalid("mutable_parameters are not supported");
    }
    boolean isShared = needsSharing || Boolean.TRUE.equals(options.shared());
    String source =
        request.hasVolumeContentSource()
            ? source(request.getVolumeContentSource())
            : options.from();
    VolumeClaim claim =
        VolumeClaim.newBuilder()
            .setNamespace(request.getParametersOrDefault(ControllerService.CLAIM_NAMESPACE, ""))
            .setName(request.getParametersOrDefault(ControllerService.CLAIM_NAME, ""))
            .build();
    return new WantedVolume(
        name,
        request.getCapacityRange(),
        isShared,
        source,
        isShared ? options : options.withoutSharingMode(),
        claim);
  }

  private static String source(VolumeContentSource content) {
    return switch (content.getKindCase()) {
      case VOLUME ->
          Arguments.volumeId("the source's volume_id", content.getVolume().getVolumeId());
      case SNAPSHOT -> SnapshotCalls.Id.parse(content.getSnapshot().getSnapshotId()).toString();
      case KIND_NOT_SET -> throw Arguments.invalid("volume_content_source names no source");
    };
  }

  /** Throws VOLUME_EXISTS if a different volume has the name. */
  VolumeRecord createIn(Volumes volumes) {
    VolumeRecord volume = findOrCreate(volumes);
    long quota = volume.getQuotaBytes() == 0 ? Long.MAX_VALUE : volume.getQuotaBytes();
    if (quota < range.getRequiredBytes()
        || (range.getLimitBytes() != 0 && quota > range.getLimitBytes())) {
      throw exists("a quota of " + volume.getQuotaBytes() + " bytes");
    }
    if (!volume.getClonedFrom().equals(source)) {
      throw exists("another source");
    }
    // A clone of a shared volume starts out shared. A retry completes this step too.
    boolean isUnusedClone =
        !source.isEmpty() && volume.getSessionId() == 0 && volume.getChangedBytes() == 0;
    if (isUnusedClone && volume.getShared() && !isShared) {
      volume = volumes.update(UpdateVolume.newBuilder().setName(name).setShared(false).build());
    }
    if (volume.getShared() != isShared) {
      throw exists("shared=" + volume.getShared());
    }
    options.requireMatch(volume);
    return volume;
  }

  private VolumeRecord findOrCreate(Volumes volumes) {
    long quota = Math.max(Arguments.quotaBytes(range), options.quotaBytes());
    var request = options.toRequest(name).toBuilder();
    if (!source.isEmpty()) {
      // A StorageClass serves clones too, and they have the root directory of their source.
      request.clearRoot();
    }
    if (!claim.getNamespace().isEmpty() && !claim.getName().isEmpty()) {
      request.setClaim(claim);
    }
    try {
      return volumes.create(
          request.setQuotaBytes(quota).setShared(isShared).setFrom(source).build());
    } catch (TrivetException e) {
      // CSI prescribes OUT_OF_RANGE for a source that does not fit.
      throw e.code() == ErrorCode.QUOTA_EXCEEDED
          ? ErrorCode.INVALID_RANGE.exception(String.valueOf(e.getMessage()), e)
          : e;
    }
  }

  private TrivetException exists(String difference) {
    return ErrorCode.VOLUME_EXISTS.exception("volume " + name + " exists with " + difference);
  }
}
