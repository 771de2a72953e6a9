package dev.trivet.driver.csi;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.errors.ErrorCode;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The identity of a driver and the places of its files.
 *
 * @param kubeletDirectory at the same path as on the host, since kubelet and the driver exchange
 *     paths
 * @param stateDirectory shared with the keeper and with the next driver
 */
public record CsiSettings(
    String driverName, String nodeId, Path kubeletDirectory, Path stateDirectory) {
  private static final Pattern DRIVER_NAME =
      Pattern.compile("(?=.{1,63}$)[a-z0-9]+((\\.|-+)[a-z0-9]+)*");
  private static final int MAX_NODE_ID_BYTES = 256;
  private static final int MAX_SOCKET_BYTES = 106;

  public CsiSettings {
    if (!DRIVER_NAME.matcher(driverName).matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the driver name must be a lower-case domain name of at most 63 characters, got '"
              + driverName
              + "'");
    }
    if (nodeId.isBlank() || nodeId.getBytes(UTF_8).length > MAX_NODE_ID_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the node id must have 1 to " + MAX_NODE_ID_BYTES + " bytes");
    }
    kubeletDirectory = kubeletDirectory.toAbsolutePath().normalize();
    stateDirectory = stateDirectory.toAbsolutePath().normalize();
    // These two are the longest socket paths.
    for (Path socket :
        List.of(
            registrationSocket(kubeletDirectory, driverName),
            DriverPaths.ofCsi(stateDirectory, stateDirectory).keeperSocket())) {
      if (socket.toString().getBytes(UTF_8).length > MAX_SOCKET_BYTES) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "the socket path " + socket + " is longer than " + MAX_SOCKET_BYTES + " bytes");
      }
    }
  }

  public Path csiSocket() {
    return kubeletDirectory.resolve("plugins", driverName, "csi.sock");
  }

  Path registrationSocket() {
    return registrationSocket(kubeletDirectory, driverName);
  }

  private static Path registrationSocket(Path kubeletDirectory, String driverName) {
    return kubeletDirectory.resolve("plugins_registry", driverName + "-reg.sock");
  }

  Path mounts() {
    return csiSocket().resolveSibling("mounts");
  }

  Path controlSocket() {
    return DriverPaths.ofCsi(stateDirectory, mounts()).socket();
  }
}
