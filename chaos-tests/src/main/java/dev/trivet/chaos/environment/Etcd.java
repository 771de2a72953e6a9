package dev.trivet.chaos.environment;

import dev.trivet.local.FreePorts;
import dev.trivet.local.NodeProcess;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/** How a member of etcd is started. */
final class Etcd {
  static final String PROGRAM = "etcd";

  private Etcd() {}

  /**
   * Where a member is.
   *
   * @param known host by which the others reach it
   * @param own host that it listens at; both are addresses, since etcd binds to no name
   */
  record Site(String name, String known, String own, int peerPort, int clientPort) {
    /** Uses the loopback client address of a Trivet node, and a free port for peers. */
    static Site inPlaceOf(NodeProcess node) {
      URI client = URI.create("http://" + node.endpoint());
      URI peer = URI.create("http://" + FreePorts.address());
      return new Site(
          node.name(), client.getHost(), client.getHost(), peer.getPort(), client.getPort());
    }

    private String peerUrl() {
      return "http://" + known + ":" + peerPort;
    }
  }

  /** Starts one member in a node's place. */
  static LocalNode.Program program(Site site, List<Site> all) {
    return (process, _) -> process.start(command(site, all, process.directory()));
  }

  /**
   * The command of one member. All settings but the addresses are etcd's defaults, so its default
   * guarantees apply.
   *
   * @param all the initial members, this one included
   */
  static List<String> command(Site site, List<Site> all, Path data) {
    String founders =
        all.stream()
            .map(member -> member.name() + "=" + member.peerUrl())
            .collect(Collectors.joining(","));
    return List.of(
        PROGRAM,
        "--name",
        site.name(),
        "--data-dir",
        data.toString(),
        "--listen-peer-urls",
        "http://" + site.own() + ":" + site.peerPort(),
        "--initial-advertise-peer-urls",
        site.peerUrl(),
        "--listen-client-urls",
        "http://" + site.own() + ":" + site.clientPort(),
        "--advertise-client-urls",
        "http://" + site.known() + ":" + site.clientPort(),
        "--initial-cluster",
        founders,
        "--initial-cluster-state",
        "new");
  }
}
