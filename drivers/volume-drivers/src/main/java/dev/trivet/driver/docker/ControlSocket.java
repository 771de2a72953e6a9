package dev.trivet.driver.docker;

import dev.trivet.client.TrivetClient;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Path;

/** A socket that serves only the takeover call, for a driver without Docker's plugin socket. */
public final class ControlSocket implements AutoCloseable {
  private final PluginSocket socket;

  private ControlSocket(PluginSocket socket) {
    this.socket = socket;
  }

  /**
   * Returns once the driver that serves the socket, if any, has handed over its mounts. It lends
   * that driver the client's credentials to commit its changes with, and asks it only once the
   * check throws no {@link TrivetException}.
   */
  public static void takeOver(Path path, TrivetClient client, Runnable check) {
    Predecessor.displace(path, true, client, check);
  }

  /**
   * Starts serving, and lets the client use the credentials of a driver that waits to take over.
   *
   * @param handOver leaves the mounts to the caller and calls {@link #stopListening}, or throws
   */
  public static ControlSocket serve(Path path, TrivetClient client, Runnable handOver)
      throws IOException {
    return new ControlSocket(
        PluginSocket.serve(path, CredentialOffer.accepting(client, handler(handOver))));
  }

  private static DriverConnection.Handler handler(Runnable handOver) {
    return (call, request) -> {
      try {
        return call.equals(DriverPaths.YIELD_CALL) ? VolumeDriver.yieldTo(request, handOver) : null;
      } catch (TrivetException e) {
        return VolumeDriver.error(String.valueOf(e.getMessage()));
      }
    };
  }

  /** Frees the path for the next driver. */
  public void stopListening() {
    socket.stopListening();
  }

  @Override
  public void close() {
    socket.close();
  }
}
