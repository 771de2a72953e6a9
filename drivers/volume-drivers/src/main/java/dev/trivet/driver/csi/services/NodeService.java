package dev.trivet.driver.csi.services;

import dev.trivet.client.Volumes;
import dev.trivet.errors.ErrorCode;
import dev.trivet.mount.kernel.BindMounts;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.csi.NoFields;
import dev.trivet.proto.csi.NodeCapability;
import dev.trivet.proto.csi.NodeGetCapabilitiesResponse;
import dev.trivet.proto.csi.NodeGetInfoResponse;
import dev.trivet.proto.csi.NodeGetVolumeStatsRequest;
import dev.trivet.proto.csi.NodeGetVolumeStatsResponse;
import dev.trivet.proto.csi.NodeGrpc;
import dev.trivet.proto.csi.NodePublishVolumeRequest;
import dev.trivet.proto.csi.NodeUnpublishVolumeRequest;
import dev.trivet.proto.csi.VolumeCapability;
import dev.trivet.proto.csi.VolumeUsage;
import dev.trivet.proto.log.VolumeRecord;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** CSI's Node service. It has no staging step, so that a new pod replaces a dead mount. */
public record NodeService(String nodeId, Targets targets, Volumes volumes) {
  public ServerServiceDefinition bind() {
    NodeGetInfoResponse info = NodeGetInfoResponse.newBuilder().setNodeId(nodeId).build();
    return new UnaryService(NodeGrpc.SERVICE_NAME)
        .add(NodeGrpc.getNodeGetCapabilitiesMethod(), _ -> capabilities())
        .add(NodeGrpc.getNodeGetInfoMethod(), _ -> info)
        .add(NodeGrpc.getNodePublishVolumeMethod(), this::publish)
        .add(NodeGrpc.getNodeUnpublishVolumeMethod(), this::unpublish)
        .add(NodeGrpc.getNodeGetVolumeStatsMethod(), this::statistics)
        .build();
  }

  private static NodeGetCapabilitiesResponse capabilities() {
    NodeGetCapabilitiesResponse.Builder all = NodeGetCapabilitiesResponse.newBuilder();
    List.of(
            NodeCapability.Type.GET_VOLUME_STATS,
            NodeCapability.Type.VOLUME_CONDITION,
            NodeCapability.Type.SINGLE_NODE_MULTI_WRITER)
        .forEach(type -> all.addCapabilitiesBuilder().getRpcBuilder().setType(type));
    return all.build();
  }

  private NoFields publish(NodePublishVolumeRequest request) throws IOException {
    VolumeCapability capability = request.getVolumeCapability();
    Path target = Arguments.path("target_path", request.getTargetPath());
    Set<String> restrictions = Arguments.restrictions(capability, request.getReadonly());
    Targets.Sharing sharing =
        switch (capability.getAccessMode().getMode()) {
          case SINGLE_NODE_SINGLE_WRITER -> Targets.Sharing.NONE;
          case SINGLE_NODE_WRITER, SINGLE_NODE_MULTI_WRITER -> Targets.Sharing.EXISTING_PODS;
          default -> Targets.Sharing.ANY;
        };
    targets.publish(
        Arguments.volumeId("volume_id", request.getVolumeId()), target, restrictions, sharing);
    return NoFields.getDefaultInstance();
  }

  /** Succeeds for an unknown volume too, so that its pod can terminate. */
  private NoFields unpublish(NodeUnpublishVolumeRequest request) throws IOException {
    targets.unpublish(
        Arguments.required("volume_id", request.getVolumeId()),
        Arguments.path("target_path", request.getTargetPath()));
    return NoFields.getDefaultInstance();
  }

  /** Asks the cluster instead of the mount, which may hang. */
  private NodeGetVolumeStatsResponse statistics(NodeGetVolumeStatsRequest request)
      throws IOException {
    String path = Arguments.required("volume_path", request.getVolumePath());
    String name = Arguments.volumeId("volume_id", request.getVolumeId());
    BindMounts.Entry target =
        Arguments.isAbsolutePath(path) ? targets.find(Path.of(path).normalize()) : null;
    if (target == null || !target.volume().equals(name)) {
      throw ErrorCode.NO_ENTRY.exception("volume " + name + " is not published at " + path);
    }
    VolumeRecord volume = volumes.get(name);
    long used = FileLimits.countedBytes(volume.getUsedBytes(), volume.getInodeCount());
    NodeGetVolumeStatsResponse.Builder response = NodeGetVolumeStatsResponse.newBuilder();
    VolumeUsage.Builder bytes =
        response.addUsageBuilder().setUnit(VolumeUsage.Unit.BYTES).setUsed(used);
    VolumeUsage.Builder inodes =
        response.addUsageBuilder().setUnit(VolumeUsage.Unit.INODES).setUsed(volume.getInodeCount());
    if (volume.getQuotaBytes() != 0) {
      bytes
          .setTotal(volume.getQuotaBytes())
          .setAvailable(Math.max(0, volume.getQuotaBytes() - used));
      inodes.setAvailable(bytes.getAvailable() / FileLimits.INODE_BYTES);
      inodes.setTotal(inodes.getUsed() + inodes.getAvailable());
    }
    boolean isDead = targets.isDead(target);
    response
        .getVolumeConditionBuilder()
        .setAbnormal(isDead)
        .setMessage(isDead ? "the mount is dead; its pod must be replaced" : "mounted");
    return response.build();
  }
}
