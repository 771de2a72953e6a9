package dev.trivet;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Loopback ports for the nodes of a test. Each JVM claims a block, so that parallel tests do not
 * race for a port. The blocks are below those of local clusters and of outgoing connections, so a
 * node that restarts finds its port free.
 */
public final class Ports {
  private static final int FROM = 13_000;
  private static final int BLOCKS = 6;
  private static final int BLOCK = 1_100;

  /** Listens on the block's first port until the JVM exits. */
  private static final ServerSocket CLAIM = claim();

  private static int next;

  private Ports() {}

  /** Ports that are not in use, and were not returned recently. */
  public static synchronized List<Integer> free(int count) {
    List<Integer> ports = new ArrayList<>();
    while (ports.size() < count) {
      next = next % (BLOCK - 1) + 1;
      try (ServerSocket probe = listen(CLAIM.getLocalPort() + next)) {
        ports.add(probe.getLocalPort());
      } catch (IOException _) {
        // In use: try the next one.
      }
    }
    return ports;
  }

  private static ServerSocket claim() {
    for (int i = 0; i < BLOCKS; i++) {
      try {
        return listen(FROM + i * BLOCK);
      } catch (IOException _) {
        // Another JVM has this block.
      }
    }
    throw new IllegalStateException("more than " + BLOCKS + " JVMs are running tests");
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
