package dev.trivet.driver.docker.keeper;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/** The keeper as a JVM. Usage as a Docker plugin: {@code Keeper SOCKET MOUNTS OWN_SOCKET}. */
public final class Keeper {
  private Keeper() {}

  /**
   * Runs until the process is stopped.
   *
   * @param arguments the driver's socket and mount directory, and the socket by which Docker checks
   *     that this plugin has started
   */
  public static void main(String[] arguments) throws IOException {
    DriverPaths paths = new DriverPaths(Path.of(arguments[0]), Path.of(arguments[1]));
    StandIn.startUnlessServed(paths);
    // Docker waits only ten seconds for this, so the slow binding of native calls comes after it.
    acceptDocker(Path.of(arguments[2]));
    DescriptorStore.listen(paths).serve();
  }

  /**
   * Serves forever, as a process of the host.
   *
   * @param started called once drivers can connect
   */
  public static void run(DriverPaths paths, Runnable started) throws IOException {
    DescriptorStore store = DescriptorStore.listen(paths);
    StandIn.startUnlessServed(paths);
    started.run();
    store.serve();
  }

  private static void acceptDocker(Path socket) throws IOException {
    Files.deleteIfExists(socket);
    ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofPlatform()
        .daemon()
        .start(
            () -> {
              try {
                while (true) {
                  server.accept().close();
                }
              } catch (IOException e) {
                log("stopped listening on " + socket + ": " + e);
              }
            });
  }

  /** Docker copies this to its own log. */
  static void log(String message) {
    System.err.println("volume-keeper: " + message);
  }
}
