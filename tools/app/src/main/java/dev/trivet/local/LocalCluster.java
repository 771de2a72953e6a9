package dev.trivet.local;

import dev.trivet.common.CheckedJvms;
import dev.trivet.jvm.QuickCompiler;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Nodes n1, n2, ... as local processes, each with its own subdirectory. Closing stops the processes
 * and leaves the directories.
 */
public final class LocalCluster implements AutoCloseable {
  /** The main class of the command line. */
  public static final String MAIN = "dev.trivet.launch.Main";

  private static final long POLL_MILLIS = 100;

  private final List<NodeProcess> nodes;
  private final List<String> java;

  private LocalCluster(List<NodeProcess> nodes, List<String> java) {
    this.nodes = List.copyOf(nodes);
    this.java = List.copyOf(java);
  }

  /**
   * Nodes on free ports of loopback; starts nothing yet.
   *
   * @param moreFlags JVM flags for the nodes, added after the defaults
   */
  public static LocalCluster at(Path directory, int size, List<String> moreFlags) {
    List<NodeProcess> nodes = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      NodeProcess.Addresses addresses = NodeProcess.Addresses.free();
      nodes.add(new NodeProcess("n" + i, directory.resolve("n" + i), addresses, List.of()));
    }
    return new LocalCluster(nodes, java(moreFlags));
  }

  /**
   * Nodes on hosts of their own, network namespaces {@code n1}, {@code n2}, ... with addresses
   * 10.99.0.1, 10.99.0.2, ..., which must exist; starts nothing yet. They have no login or TLS.
   *
   * @param moreFlags JVM flags for the nodes, added after the defaults
   */
  public static LocalCluster onHosts(Path directory, int size, List<String> moreFlags) {
    List<NodeProcess> nodes = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      String host = "10.99.0." + i;
      NodeProcess.Addresses addresses =
          new NodeProcess.Addresses(host + ":2380", host + ":2381", host + ":2379");
      List<String> prefix =
          List.of("ip", "netns", "exec", "n" + i, "env", "TRIVET_SERVE_INSECURE=true");
      nodes.add(new NodeProcess("n" + i, directory.resolve("n" + i), addresses, prefix));
    }
    return new LocalCluster(nodes, java(moreFlags));
  }

  /** Nodes that a test has made; starts nothing yet. */
  static LocalCluster of(List<NodeProcess> nodes) {
    return of(nodes, List.of("-XX:TieredStopAtLevel=1"));
  }

  /**
   * Nodes whose directories, ports and prefixes the caller has chosen; starts nothing yet.
   *
   * @param moreFlags JVM flags for the nodes, added after the defaults
   */
  public static LocalCluster of(List<NodeProcess> nodes, List<String> moreFlags) {
    return new LocalCluster(nodes, java(moreFlags));
  }

  /**
   * The command line of a JVM with this process's class path, without the main class.
   *
   * <p>{@code trivet.cache} names an AOT cache. It only works with a class path that begins with
   * the libraries that it was built from. {@code trivet.libraries} is their directory, for when
   * this process has other entries before them.
   *
   * @param moreFlags added after the defaults
   */
  public static List<String> java(List<String> moreFlags) {
    List<String> java = new ArrayList<>();
    java.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    Path arguments = argumentFiles();
    java.add("@" + arguments.resolve("common.args"));
    java.add("@" + arguments.resolve("node.args"));
    java.addAll(QuickCompiler.flags());
    String cache = System.getProperty("trivet.cache", "");
    if (!cache.isEmpty()) {
      java.add("-XX:AOTCache=" + cache);
    }
    String iterations = System.getProperty("trivet.password-iterations", "");
    if (!iterations.isEmpty()) {
      java.add("-Dtrivet.password-iterations=" + iterations);
    }
    java.addAll(CheckedJvms.inheritedFlags());
    java.addAll(moreFlags);
    String classes = System.getProperty("java.class.path");
    String libraries = System.getProperty("trivet.libraries", "");
    java.addAll(
        List.of(
            "-cp",
            libraries.isEmpty() ? classes : libraries + "/*" + File.pathSeparator + classes));
    return java;
  }

  /**
   * The directory of the JVM argument files. The launcher passes it as {@code trivet.jvm.args};
   * tests and IDEs find it in the checkout that contains the working directory.
   */
  private static Path argumentFiles() {
    String given = System.getProperty("trivet.jvm.args", "");
    if (!given.isEmpty()) {
      return Path.of(given).toAbsolutePath();
    }
    for (Path at = Path.of("").toAbsolutePath(); at != null; at = at.getParent()) {
      if (Files.isDirectory(at.resolve("deploy/jvm"))) {
        return at.resolve("deploy/jvm");
      }
    }
    throw new IllegalStateException("deploy/jvm not found: set -Dtrivet.jvm.args=DIR");
  }

  /** Gives each node an S3 port on loopback. Call it before starting them. */
  public LocalCluster withS3() {
    nodes.forEach(node -> node.enableS3(FreePorts.address()));
    return this;
  }

  /** S3 addresses of all nodes, host:port. */
  public List<String> s3Endpoints() {
    return nodes.stream().map(NodeProcess::s3Endpoint).toList();
  }

  public List<NodeProcess> nodes() {
    return nodes;
  }

  /** Client addresses of all nodes, host:port. */
  public List<String> endpoints() {
    return nodes.stream().map(NodeProcess::endpoint).toList();
  }

  /** The node whose client address this is. */
  public NodeProcess at(String endpoint) {
    return nodes.stream()
        .filter(node -> node.endpoint().equals(endpoint))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no node is at " + endpoint));
  }

  /** The command line of the distribution, including the main class. Append a command to it. */
  public List<String> java() {
    List<String> command = new ArrayList<>(java);
    command.add(MAIN);
    return command;
  }

  public void startAll() throws IOException {
    for (NodeProcess node : nodes) {
      start(node);
    }
  }

  public void start(NodeProcess node) throws IOException {
    start(node, List.of(), List.of());
  }

  /**
   * Starts a node with additional arguments, for this start only.
   *
   * @param moreFlags JVM flags, added after all others
   * @param moreOptions options of {@code serve}, added after the defaults
   */
  public void start(NodeProcess node, List<String> moreFlags, List<String> moreOptions)
      throws IOException {
    List<String> command = new ArrayList<>(java);
    command.addAll(moreFlags);
    command.add(MAIN);
    String initial = nodes.stream().map(NodeProcess::founder).collect(Collectors.joining(","));
    node.start(command, initial, moreOptions);
  }

  /**
   * Waits until every node can do a linearizable read.
   *
   * @throws IllegalStateException when one has ended or is not ready in time; its log says why
   */
  public void awaitReady(Duration limit) throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    for (NodeProcess node : nodes) {
      while (!node.isReady()) {
        if (!node.isRunning()) {
          throw new IllegalStateException(node.name() + " has exited; see " + node.logFile());
        }
        if (System.nanoTime() > end) {
          throw new IllegalStateException(
              node.name() + " is not ready after " + limit.toSeconds() + " s: " + node.logFile());
        }
        Thread.sleep(POLL_MILLIS);
      }
    }
  }

  @Override
  public void close() {
    for (NodeProcess node : nodes) {
      if (node.isRunning()) {
        try {
          node.kill();
        } catch (InterruptedException _) {
          Thread.currentThread().interrupt();
        }
      }
    }
  }
}
