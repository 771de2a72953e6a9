package dev.trivet.driver.csi.services;

import dev.trivet.client.Volumes;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.csi.ControllerCapability;
import dev.trivet.proto.csi.ControllerExpandVolumeRequest;
import dev.trivet.proto.csi.ControllerExpandVolumeResponse;
import dev.trivet.proto.csi.ControllerGetCapabilitiesResponse;
import dev.trivet.proto.csi.ControllerGrpc;
import dev.trivet.proto.csi.CreateVolumeRequest;
import dev.trivet.proto.csi.CreateVolumeResponse;
import dev.trivet.proto.csi.DeleteVolumeRequest;
import dev.trivet.proto.csi.NoFields;
import dev.trivet.proto.csi.ValidateVolumeCapabilitiesRequest;
import dev.trivet.proto.csi.ValidateVolumeCapabilitiesResponse;
import dev.trivet.proto.csi.Volume;
import dev.trivet.proto.csi.VolumeCapability;
import dev.trivet.proto.log.UpdateVolume;
import dev.trivet.proto.log.VolumeRecord;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/**
 * CSI's Controller service. A volume's id is its name, and its capacity is its quota. Methods are
 * idempotent and throw {@link TrivetException}.
 */
public final class ControllerService {
  /** The parameter in which a provisioner gives the namespace of a new volume's claim. */
  public static final String CLAIM_NAMESPACE = "csi.storage.k8s.io/pvc/namespace";

  /** The parameter with that claim's name. */
  public static final String CLAIM_NAME = "csi.storage.k8s.io/pvc/name";

  private final Volumes volumes;
  private final NamedLocks locks = new NamedLocks();
  private final SnapshotCalls snapshots;

  public ControllerService(Volumes volumes) {
    this.volumes = volumes;
    this.snapshots = new SnapshotCalls(volumes, locks);
  }

  public ServerServiceDefinition bind() {
    return new UnaryService(ControllerGrpc.SERVICE_NAME)
        .add(ControllerGrpc.getControllerGetCapabilitiesMethod(), _ -> capabilities())
        .add(ControllerGrpc.getCreateVolumeMethod(), this::createVolume)
        .add(ControllerGrpc.getDeleteVolumeMethod(), this::deleteVolume)
        .add(ControllerGrpc.getControllerExpandVolumeMethod(), this::expandVolume)
        .add(ControllerGrpc.getValidateVolumeCapabilitiesMethod(), this::validate)
        .add(ControllerGrpc.getCreateSnapshotMethod(), snapshots::create)
        .add(ControllerGrpc.getDeleteSnapshotMethod(), snapshots::delete)
        .build();
  }

  private static ControllerGetCapabilitiesResponse capabilities() {
    ControllerGetCapabilitiesResponse.Builder all = ControllerGetCapabilitiesResponse.newBuilder();
    List.of(
            ControllerCapability.Type.CREATE_DELETE_VOLUME,
            ControllerCapability.Type.CREATE_DELETE_SNAPSHOT,
            ControllerCapability.Type.CLONE_VOLUME,
            ControllerCapability.Type.EXPAND_VOLUME,
            ControllerCapability.Type.SINGLE_NODE_MULTI_WRITER)
        .forEach(type -> all.addCapabilitiesBuilder().getRpcBuilder().setType(type));
    return all.build();
  }

  /** Creates the volume, or returns the one of that name if it fits the request. */
  public CreateVolumeResponse createVolume(CreateVolumeRequest request) {
    WantedVolume wanted = WantedVolume.of(request);
    VolumeRecord volume;
    try (var _ = locks.lock("volume " + wanted.name())) {
      volume = wanted.createIn(volumes);
    }
    Volume.Builder created =
        Volume.newBuilder().setVolumeId(volume.getName()).setCapacityBytes(volume.getQuotaBytes());
    if (request.hasVolumeContentSource()) {
      created.setContentSource(request.getVolumeContentSource());
    }
    return CreateVolumeResponse.newBuilder().setVolume(created).build();
  }

  /** Moves the volume to the trash, unless it is mounted or has snapshots that CSI made. */
  public NoFields deleteVolume(DeleteVolumeRequest request) {
    try (var _ = locks.lock("volume " + request.getVolumeId())) {
      String name = Arguments.volumeId("volume_id", request.getVolumeId());
      snapshots.requireNone(volumes.get(name));
      volumes.delete(name);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.VOLUME_NOT_FOUND) {
        throw e;
      }
    }
    return NoFields.getDefaultInstance();
  }

  /** Raises the quota. A volume that has a higher quota, or none, stays as it is. */
  public ControllerExpandVolumeResponse expandVolume(ControllerExpandVolumeRequest request) {
    long wanted = Arguments.quotaBytes(request.getCapacityRange());
    if (wanted == 0) {
      throw Arguments.invalid("capacity_range is empty");
    }
    String name = Arguments.volumeId("volume_id", request.getVolumeId());
    try (var _ = locks.lock("volume " + name)) {
      long quota = volumes.get(name).getQuotaBytes();
      if (quota != 0 && quota < wanted) {
        var _ =
            volumes.update(UpdateVolume.newBuilder().setName(name).setQuotaBytes(wanted).build());
      }
      return ControllerExpandVolumeResponse.newBuilder()
          .setCapacityBytes(Math.max(quota, wanted))
          .build();
    }
  }

  private ValidateVolumeCapabilitiesResponse validate(ValidateVolumeCapabilitiesRequest request) {
    List<VolumeCapability> capabilities = request.getVolumeCapabilitiesList();
    Arguments.requireSome(capabilities);
    VolumeRecord volume = volumes.get(Arguments.volumeId("volume_id", request.getVolumeId()));
    ValidateVolumeCapabilitiesResponse.Builder response =
        ValidateVolumeCapabilitiesResponse.newBuilder();
    try {
      Arguments.options(request.getParametersMap()).requireMatch(volume);
      if (Arguments.needsSharing(capabilities) && !volume.getShared()) {
        return response.setMessage("volume " + volume.getName() + " is not shared").build();
      }
    } catch (TrivetException mismatch) {
      return response.setMessage(String.valueOf(mismatch.getMessage())).build();
    }
    response
        .getConfirmedBuilder()
        .addAllVolumeCapabilities(capabilities)
        .putAllParameters(request.getParametersMap());
    return response.build();
  }
}
