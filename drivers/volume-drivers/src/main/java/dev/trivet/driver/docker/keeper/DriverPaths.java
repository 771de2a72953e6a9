package dev.trivet.driver.docker.keeper;

import dev.trivet.common.PrivateDirectory;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/**
 * The files that drivers and their keeper share on one server.
 *
 * @param socket the driver's plugin socket
 * @param mounts the directory in which volumes are mounted; it survives a reboot
 */
public record DriverPaths(Path socket, Path mounts) {
  /** A starting driver calls this to make the socket's current server release it. */
  public static final String YIELD_CALL = "/Trivet.Yield";

  public DriverPaths {
    socket = socket.toAbsolutePath().normalize();
    mounts = mounts.toAbsolutePath().normalize();
  }

  /** The CSI driver has no plugin socket, but one for takeovers in its state directory. */
  public static DriverPaths ofCsi(Path stateDirectory, Path mounts) {
    return new DriverPaths(stateDirectory.resolve("control"), mounts);
  }

  /** Whether a process listens on a socket. */
  public static boolean isServed(Path socket) {
    try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /** No volume name begins with a dot, so this is never a mount point. */
  public static Path knownVolumes(Path mounts) {
    return mounts.resolve(".known-volumes");
  }

  /** Next to the socket, so it is usually in memory and empty after a reboot. */
  public Path stateDirectory() {
    return socket.resolveSibling(socket.getFileName() + ".state");
  }

  public Path keeperSocket() {
    return stateDirectory().resolve(".keeper");
  }

  /** Only root may enter it, because it holds session ids and leads to the FUSE descriptors. */
  public void createStateDirectory() throws IOException {
    PrivateDirectory.create(stateDirectory());
  }
}
