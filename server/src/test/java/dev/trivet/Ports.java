package dev.trivet;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Ports of loopback for the nodes of a test. */
public final class Ports {
  /** Below the range of outgoing connections, so that a node that restarts finds its port free. */
  private static final int LOWEST = 20_000;

  private static final int COUNT = 4_000;

  /** Processes that run tests side by side are numbered 1 to 3, and must not race for a port. */
  private static final int FROM = LOWEST + (Integer.getInteger("trivet.fork", 1) - 1) % 3 * COUNT;

  /**
   * The ports go round, so that none is given again before somebody listens on it. Other processes
   * begin elsewhere.
   */
  private static final AtomicInteger NEXT =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(COUNT));

  private Ports() {}

  /** Ports that nobody listens on, and that nobody was given lately. */
  public static List<Integer> free(int count) {
    List<Integer> ports = new ArrayList<>();
    while (ports.size() < count) {
      int port = FROM + Math.floorMod(NEXT.getAndIncrement(), COUNT);
      try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        ports.add(probe.getLocalPort());
      } catch (IOException _) {
        // Somebody has it: the next one.
      }
    }
    return ports;
  }
}
