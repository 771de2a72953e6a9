package dev.trivet.driver.csi.services;

import dev.trivet.proto.csi.NoFields;
import dev.trivet.proto.csi.PluginInfo;
import dev.trivet.proto.csi.RegistrationGrpc;
import dev.trivet.proto.csi.RegistrationStatus;
import io.grpc.ServerServiceDefinition;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells kubelet where the CSI socket is, in place of the standard registrar sidecar. */
public record RegistrationService(String driverName, Path csiSocket) {
  private static final Logger LOG = LoggerFactory.getLogger(RegistrationService.class);

  public ServerServiceDefinition bind() {
    PluginInfo info =
        PluginInfo.newBuilder()
            .setType("CSIPlugin")
            .setName(driverName)
            .setEndpoint(csiSocket.toString())
            .addSupportedVersions("1.0.0")
            .build();
    return new UnaryService(RegistrationGrpc.SERVICE_NAME)
        .add(RegistrationGrpc.getGetInfoMethod(), _ -> info)
        .add(RegistrationGrpc.getNotifyRegistrationStatusMethod(), this::notified)
        .build();
  }

  private NoFields notified(RegistrationStatus status) {
    if (status.getPluginRegistered()) {
      LOG.info("kubelet has registered {}", driverName);
    } else {
      LOG.warn("kubelet failed to register {}: {}", driverName, status.getError());
    }
    return NoFields.getDefaultInstance();
  }
}
