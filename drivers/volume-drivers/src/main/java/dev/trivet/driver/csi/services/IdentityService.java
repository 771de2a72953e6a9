package dev.trivet.driver.csi.services;

import com.google.protobuf.BoolValue;
import dev.trivet.proto.csi.GetPluginCapabilitiesResponse;
import dev.trivet.proto.csi.GetPluginInfoResponse;
import dev.trivet.proto.csi.IdentityGrpc;
import dev.trivet.proto.csi.PluginCapability;
import dev.trivet.proto.csi.ProbeResponse;
import io.grpc.ServerServiceDefinition;
import java.util.Objects;

/** CSI's Identity service. It does not depend on the cluster, since a restart would not help. */
public record IdentityService(String driverName) {
  public ServerServiceDefinition bind() {
    String version =
        Objects.requireNonNullElse(
            getClass().getPackage().getImplementationVersion(), "unpackaged");
    GetPluginInfoResponse info =
        GetPluginInfoResponse.newBuilder().setName(driverName).setVendorVersion(version).build();
    ProbeResponse ready = ProbeResponse.newBuilder().setReady(BoolValue.of(true)).build();
    return new UnaryService(IdentityGrpc.SERVICE_NAME)
        .add(IdentityGrpc.getGetPluginInfoMethod(), _ -> info)
        .add(IdentityGrpc.getGetPluginCapabilitiesMethod(), _ -> capabilities())
        .add(IdentityGrpc.getProbeMethod(), _ -> ready)
        .build();
  }

  private static GetPluginCapabilitiesResponse capabilities() {
    GetPluginCapabilitiesResponse.Builder all = GetPluginCapabilitiesResponse.newBuilder();
    all.addCapabilitiesBuilder()
        .getServiceBuilder()
        .setType(PluginCapability.Service.Type.CONTROLLER_SERVICE);
    all.addCapabilitiesBuilder()
        .getVolumeExpansionBuilder()
        .setType(PluginCapability.VolumeExpansion.Type.ONLINE);
    return all.build();
  }
}
