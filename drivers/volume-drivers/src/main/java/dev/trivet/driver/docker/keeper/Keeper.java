package dev.trivet.driver.docker.keeper;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/** Starts the keeper: as a Docker plugin, beside the CSI driver, or as a process of the host. */
public final class Keeper {
  private Keeper() {}

  /**
   * Runs until the process is stopped.
   *
   * @param arguments for the CSI driver, its state directory. For Docker, {@code --docker}, the
   *     driver's socket and mount directory, and the socket by which Docker checks that this plugin
   *     has started
   */
  public static void main(String[] arguments) throws IOException {
    if (arguments.length == 4 && arguments[0].equals("--docker")) {
      DriverPaths paths = new DriverPaths(Path.of(arguments[1]), Path.of(arguments[2]));
      StandIn.startUnlessServed(paths);
      // Docker waits only ten seconds for this, so the slow binding of native calls comes after it.
      acceptDocker(Path.of(arguments[3]));
      DescriptorStore.listen(paths).serve();
    } else if (arguments.length == 1 && arguments[0].startsWith("/")) {
      Path state = Path.of(arguments[0]);
      DescriptorStore.listen(DriverPaths.ofCsi(state, state)).serve();
    } else {
      System.err.println("usage: csi-keeper /STATE/DIRECTORY");
      System.exit(2);
    }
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
        .start(() -> {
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
