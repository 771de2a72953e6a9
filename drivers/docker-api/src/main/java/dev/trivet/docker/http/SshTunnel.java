package dev.trivet.docker.http;

import dev.trivet.errors.ErrorCode;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Forwards loopback ports through ssh, to addresses that only the remote machine can reach. */
public final class SshTunnel implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 120;

  private final Transport ssh;
  private final List<String> endpoints;

  private SshTunnel(Transport ssh, List<String> endpoints) {
    this.ssh = ssh;
    this.endpoints = List.copyOf(endpoints);
  }

  /** Returns once the ports are forwarded. Each target is HOST:PORT. */
  public static SshTunnel open(DaemonAddress.Ssh address, List<String> targets) {
    List<String> endpoints = new ArrayList<>();
    List<String> options = new ArrayList<>(List.of("-o", "ExitOnForwardFailure=yes"));
    try {
      for (int port : freePorts(targets.size())) {
        options.addAll(List.of("-L", "127.0.0.1:" + port + ":" + targets.get(endpoints.size())));
        endpoints.add("127.0.0.1:" + port);
      }
      // cat ends with its input, so the tunnel cannot outlive this process.
      Transport ssh = Transport.Child.start(address.command(options, "echo; cat"));
      awaitFirstLine(ssh);
      return new SshTunnel(ssh, endpoints);
    } catch (IOException e) {
      throw ErrorCode.DOCKER_FAILED.exception(
          "cannot reach the nodes through " + address + ": " + e.getMessage(), e);
    }
  }

  private static void awaitFirstLine(Transport ssh) throws IOException {
    CompletableFuture<Boolean> timer = new CompletableFuture<>();
    var _ = timer.completeOnTimeout(true, TIMEOUT_SECONDS, TimeUnit.SECONDS).thenRun(ssh::close);
    try {
      if (ssh.input().read() < 0) {
        throw new IOException(
            timer.isDone()
                ? "no response within " + TIMEOUT_SECONDS + " s"
                : ssh.explain(new EOFException()));
      }
    } finally {
      timer.cancel(false);
    }
  }

  private static List<Integer> freePorts(int count) throws IOException {
    if (count == 0) {
      return new ArrayList<>();
    }
    try (ServerSocket held = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      List<Integer> ports = freePorts(count - 1);
      ports.add(held.getLocalPort());
      return ports;
    }
  }

  /** The local address of each target. */
  public List<String> endpoints() {
    return endpoints;
  }

  @Override
  public void close() {
    ssh.close();
  }
}
