package dev.trivet.local;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Random;

/**
 * Finds free loopback ports. They are below the kernel's ephemeral range, so that a restarted node
 * finds its port still free. For the same reason each process claims its own block, since other
 * processes start clusters at the same time.
 */
public final class FreePorts {
  private static final int FROM = 20_000;
  private static final int BLOCKS = 24;
  private static final int BLOCK = 500;

  /** The first port of this process's block. Listening on it marks the block as taken. */
  private static final ServerSocket CLAIM = claim();

  private static int next;

  private FreePorts() {}

  /**
   * Returns host:port of a port that was just free and was not returned recently.
   *
   * @throws IllegalStateException when there is none
   */
  public static synchronized String address() {
    for (int i = 1; i < BLOCK; i++) {
      next = next % (BLOCK - 1) + 1;
      int port = CLAIM.getLocalPort() + next;
      try (ServerSocket _ = listen(port)) {
        return "127.0.0.1:" + port;
      } catch (IOException _) {
        // In use: try the next one.
      }
    }
    throw new IllegalStateException(
        "all loopback ports above " + CLAIM.getLocalPort() + " are in use");
  }

  private static ServerSocket claim() {
    int first = new Random().nextInt(BLOCKS);
    for (int i = 0; i < BLOCKS; i++) {
      try {
        return listen(FROM + (first + i) % BLOCKS * BLOCK);
      } catch (IOException _) {
        // Another process has this block.
      }
    }
    throw new IllegalStateException("too many processes are starting clusters on loopback");
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
