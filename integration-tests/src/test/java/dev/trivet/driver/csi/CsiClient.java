package dev.trivet.driver.csi;

import dev.trivet.proto.csi.CapacityRange;
import dev.trivet.proto.csi.ControllerExpandVolumeRequest;
import dev.trivet.proto.csi.ControllerGrpc;
import dev.trivet.proto.csi.CreateSnapshotRequest;
import dev.trivet.proto.csi.CreateVolumeRequest;
import dev.trivet.proto.csi.DeleteSnapshotRequest;
import dev.trivet.proto.csi.DeleteVolumeRequest;
import dev.trivet.proto.csi.NodeGetVolumeStatsRequest;
import dev.trivet.proto.csi.NodeGetVolumeStatsResponse;
import dev.trivet.proto.csi.NodeGrpc;
import dev.trivet.proto.csi.NodePublishVolumeRequest;
import dev.trivet.proto.csi.NodeUnpublishVolumeRequest;
import dev.trivet.proto.csi.Snapshot;
import dev.trivet.proto.csi.Volume;
import dev.trivet.proto.csi.VolumeCapability;
import dev.trivet.proto.csi.VolumeCapability.AccessMode.Mode;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.file.Path;
import java.util.List;

/** Calls a driver over its socket, as kubelet and the sidecars do. */
final class CsiClient implements AutoCloseable {
  static final long MIB = 1 << 20;

  final ManagedChannel channel;
  final ControllerGrpc.ControllerBlockingStub controller;
  final NodeGrpc.NodeBlockingStub node;
  private final EventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());

  CsiClient(Path socket) {
    channel =
        NettyChannelBuilder.forAddress(new DomainSocketAddress(socket.toString()))
            .channelType(EpollDomainSocketChannel.class, DomainSocketAddress.class)
            .eventLoopGroup(loop)
            .overrideAuthority("localhost")
            .usePlaintext()
            .build();
    controller = ControllerGrpc.newBlockingStub(channel);
    node = NodeGrpc.newBlockingStub(channel);
  }

  static VolumeCapability capability(Mode mode, String... mountOptions) {
    return VolumeCapability.newBuilder()
        .setAccessMode(VolumeCapability.AccessMode.newBuilder().setMode(mode))
        .setMount(VolumeCapability.MountVolume.newBuilder().addAllMountFlags(List.of(mountOptions)))
        .build();
  }

  static CapacityRange size(long bytes) {
    return CapacityRange.newBuilder().setRequiredBytes(bytes).build();
  }

  /** A request for 8 MiB. */
  static CreateVolumeRequest.Builder volume(String name, Mode mode) {
    return CreateVolumeRequest.newBuilder()
        .setName(name)
        .setCapacityRange(size(8 * MIB))
        .addVolumeCapabilities(capability(mode));
  }

  Volume create(CreateVolumeRequest.Builder request) {
    return controller.createVolume(request.build()).getVolume();
  }

  void delete(String volume) {
    var _ = controller.deleteVolume(DeleteVolumeRequest.newBuilder().setVolumeId(volume).build());
  }

  long expand(String volume, long bytes) {
    return controller
        .controllerExpandVolume(
            ControllerExpandVolumeRequest.newBuilder()
                .setVolumeId(volume)
                .setCapacityRange(size(bytes))
                .build())
        .getCapacityBytes();
  }

  Snapshot snapshot(String volume, String name) {
    return controller
        .createSnapshot(
            CreateSnapshotRequest.newBuilder().setSourceVolumeId(volume).setName(name).build())
        .getSnapshot();
  }

  void deleteSnapshot(String id) {
    var _ = controller.deleteSnapshot(DeleteSnapshotRequest.newBuilder().setSnapshotId(id).build());
  }

  Path publish(String volume, Path target, Mode mode, String... mountOptions) {
    var _ =
        node.nodePublishVolume(
            NodePublishVolumeRequest.newBuilder()
                .setVolumeId(volume)
                .setTargetPath(target.toString())
                .setVolumeCapability(capability(mode, mountOptions))
                .build());
    return target;
  }

  Path unpublish(String volume, Path target) {
    var _ =
        node.nodeUnpublishVolume(
            NodeUnpublishVolumeRequest.newBuilder()
                .setVolumeId(volume)
                .setTargetPath(target.toString())
                .build());
    return target;
  }

  NodeGetVolumeStatsResponse statistics(String volume, Path target) {
    return node.nodeGetVolumeStats(
        NodeGetVolumeStatsRequest.newBuilder()
            .setVolumeId(volume)
            .setVolumePath(target.toString())
            .build());
  }

  @Override
  public void close() {
    channel.shutdownNow();
    var _ = loop.shutdownGracefully();
  }
}
