package dev.trivet.chaos.environment;

import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Nodes on free ports of loopback with nothing in between. Closing ends the processes and leaves
 * the directories.
 */
public final class DirectNodes implements AutoCloseable {
  private final LocalCluster cluster;
  private final List<LocalNode> nodes;

  private DirectNodes(LocalCluster cluster, List<LocalNode> nodes) {
    this.cluster = cluster;
    this.nodes = List.copyOf(nodes);
  }

  /** Nodes of either system as a user runs them, without shims; starts nothing yet. */
  public static DirectNodes bare(Software software, Path directory, int size) throws IOException {
    LocalCluster cluster = LocalCluster.at(Files.createDirectories(directory), size, List.of());
    List<Etcd.Site> sites = cluster.nodes().stream().map(Etcd.Site::inPlaceOf).toList();
    List<LocalNode> nodes = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      LocalNode.Program program =
          switch (software) {
            case TRIVET -> (process, more) -> cluster.start(process, more, List.of());
            case ETCD -> Etcd.program(sites.get(i), sites);
          };
      nodes.add(new LocalNode(software, program, cluster.nodes().get(i), null, null));
    }
    return new DirectNodes(cluster, nodes);
  }

  /**
   * Trivet nodes, each with a shim; starts nothing yet.
   *
   * @param flags JVM flags for the nodes, added after the defaults
   * @throws IllegalStateException when there is no compiler for the shim
   */
  public static DirectNodes at(Path directory, int size, List<String> flags) throws IOException {
    String shimless = Programs.missing("gcc");
    if (!shimless.isEmpty()) {
      throw new IllegalStateException("no call can be made to fail: " + shimless);
    }
    Path library = Shim.compile(Files.createDirectories(directory));
    List<NodeProcess> processes = new ArrayList<>();
    List<Shim> shims = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      Path own = directory.toAbsolutePath().resolve("n" + i);
      Shim shim = Shim.of(library, own);
      shims.add(shim);
      processes.add(new NodeProcess("n" + i, own, NodeProcess.Addresses.free(), shim.prefix()));
    }
    LocalCluster cluster = LocalCluster.of(processes, flags);
    List<LocalNode> nodes = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      nodes.add(
          new LocalNode(
              Software.TRIVET,
              (process, more) -> cluster.start(process, more, List.of()),
              processes.get(i),
              shims.get(i),
              null));
    }
    return new DirectNodes(cluster, nodes);
  }

  public List<LocalNode> nodes() {
    return nodes;
  }

  @Override
  public void close() {
    cluster.close();
  }
}
